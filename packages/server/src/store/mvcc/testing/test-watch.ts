/** Test watch streams that record their responses and can simulate slow clients. */
import { type Event, WatchCreateRequest, WatchResponse } from "@kvorum/proto";
import assert from "node:assert/strict";
import type { Clock } from "../../../base/env/env.ts";
import { nodeClock, nodeRandom } from "../../../base/env/node-env.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import { UNKNOWN_REQUESTER } from "../../../base/lib/client-share.ts";
import {
  isLazy,
  type LazyMessage,
  type LongMessage,
  toBytes,
} from "../../../base/lib/long-message.ts";
import type { ChangeSource } from "../watch/find-changes.ts";
import { WatchableStore } from "../watch/watchable-store.ts";
import { EventsResponse } from "../watch/watch-response.ts";
import type { WatchSink, WatchStream } from "../watch/watch-stream.ts";
import { TestStore, type TestStoreOptions } from "./test-store.ts";

export const memberHeader = {
  clusterId: 0xcdf818194e3a8c32n,
  memberId: 0x8e9e05c52164694dn,
  raftTerm: 3,
};

export interface TestWatchOptions extends TestStoreOptions {
  readonly windowBytesMax?: number;
  readonly fragmentBytes?: number;
  readonly progressIntervalMs?: number;
  readonly responseMs?: number;
  readonly budgetBytes?: number | undefined;
  readonly changeSource?: ChangeSource;
  readonly messageBytesMax?: number;
  readonly isSuspect?: boolean;
}

export class TestWatch {
  readonly t: TestStore;
  readonly watchable: WatchableStore;

  private constructor(t: TestStore, options: TestWatchOptions, clock: Clock) {
    this.t = t;
    this.watchable = new WatchableStore({
      store: t.store,
      clock,
      random: { ...nodeRandom, nextInt: () => 0 },
      headerFields: () => memberHeader,
      fragmentBytes: options.fragmentBytes ?? 2 * 1024 * 1024,
      budgetBytes: options.budgetBytes,
      changeSource: options.changeSource,
      messageBytesMax: options.messageBytesMax,
      isSuspect: () => options.isSuspect === true,
      onFatal: (error) => {
        t.errors.push(error);
      },
      ...(options.windowBytesMax === undefined ? {} : { windowBytesMax: options.windowBytesMax }),
      ...(options.progressIntervalMs === undefined
        ? {}
        : { progressIntervalMs: options.progressIntervalMs }),
      ...(options.responseMs === undefined ? {} : { responseMs: options.responseMs }),
    });
  }

  static async open(options: TestWatchOptions = {}): Promise<TestWatch> {
    const t = await TestStore.open(options);
    return new TestWatch(t, options, options.clock ?? nodeClock);
  }

  /** Wraps an existing store, such as one that has been reopened. */
  static wrap(t: TestStore, options: TestWatchOptions = {}): TestWatch {
    return new TestWatch(t, options, options.clock ?? nodeClock);
  }

  client(capacity: number = Number.POSITIVE_INFINITY): TestClient {
    return new TestClient(this.watchable, capacity);
  }

  /** Runs background work until all watchers are synced or blocked. */
  async settle(): Promise<void> {
    for (let iterations = 0; iterations < 200; iterations++) {
      await new Promise<void>((resolve) => {
        nodeClock.defer(resolve);
      });
    }
    assert.deepEqual(this.t.errors, []);
  }
}

export class TestClient {
  readonly stream: WatchStream;
  readonly responses: WatchResponse[] = [];
  /** Number of responses that the client accepts before it is full. */
  capacity: number;
  hasAccess = true;
  /** Resolves once all responses so far have their events. */
  loaded: Promise<void> = Promise.resolve();
  /** The position of the first response that could not be read, at which a transport would reset the stream. */
  resetIndex: number | undefined = undefined;

  constructor(watchable: WatchableStore, capacity: number) {
    this.capacity = capacity;
    const send: WatchSink["send"] = (response, encoded) => {
      this.#receive(response, encoded);
      this.capacity--;
      return this.capacity > 0;
    };
    const access = { isRevoked: () => !this.hasAccess };
    this.stream = watchable.openStream({ send }, { getRequester: () => UNKNOWN_REQUESTER, access });
  }

  watch(key: string, end = "", options: Partial<WatchCreateRequest> = {}): number {
    const request = { key: Buffer.from(key), rangeEnd: Buffer.from(end), ...options };
    return Number(this.stream.create(WatchCreateRequest.create(request), () => {}));
  }

  /** Simulates reading all received responses, so that `capacity` more can be sent. */
  drain(capacity: number = Number.POSITIVE_INFINITY): void {
    this.capacity = capacity;
    this.stream.resume();
  }

  /** Returns the events of one watcher, or of all. */
  events(watchId?: number): Event[] {
    return this.responses
      .filter((response) => watchId === undefined || response.watchId === watchId)
      .flatMap(({ events }) => events);
  }

  /** Formats events as `PUT a=1@2` or `DELETE a@3`, with `<-0` for a previous value. */
  formatEvents(watchId?: number): string[] {
    return this.events(watchId).map(formatEvent);
  }

  #receive(response: WatchResponse, encoded: Uint8Array | LongMessage | undefined): void {
    if (isLazy(encoded)) {
      const index = this.responses.push(WatchResponse.create({ ...response, events: [] })) - 1;
      this.loaded = this.loaded.then(async () => {
        const bytes = await loadAll(encoded).catch(() => undefined);
        if (bytes === undefined) this.resetIndex ??= index;
        if (this.resetIndex === undefined) this.responses[index] = WatchResponse.decode(bytes!);
      });
      return;
    }
    const events =
      response instanceof EventsResponse
        ? response.changes.map((change) => change.toEvent(response.withPrevious))
        : response.events;
    const copy = WatchResponse.create({ ...response, events });
    if (encoded !== undefined) {
      assert.deepEqual(
        Buffer.from(toBytes(encoded)).toString("hex"),
        WatchResponse.encode(copy).toString("hex"),
        "the encoded bytes must match the response",
      );
    }
    this.responses.push(WatchResponse.decode(WatchResponse.encode(copy)));
  }
}

export async function loadAll(message: LazyMessage): Promise<Buffer> {
  const bytes = Buffer.alloc(message.length);
  for (let start = 0; start < bytes.length;) {
    const end = Math.min(2 * start + 7, bytes.length);
    await message.load(end - start);
    message.take(bytes, start, end);
    start = end;
  }
  return bytes;
}

export function formatEvent({ type, kv, prevKv }: Event): string {
  const key = bytesToKey(kv!.key);
  const previous = prevKv === undefined ? "" : `<-${bytesToKey(prevKv.value)}`;
  return type === 0
    ? `PUT ${key}=${bytesToKey(kv!.value)}@${kv!.modRevision}${previous}`
    : `DELETE ${key}@${kv!.modRevision}${previous}`;
}
