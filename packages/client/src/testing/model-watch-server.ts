/** A model of the Watch service in place of an `Invoker`. Nothing happens until the test calls `step`. */
import * as rpc from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import type { StreamHandler } from "../failover/resuming-stream.ts";
import { ResponseQueue } from "../rpc/response-queue.ts";
import { CallScope } from "../transport/call-scope.ts";
import type { CallOptions } from "../transport/options.ts";

interface ModelWatcher {
  readonly request: rpc.WatchCreateRequest;
  nextRevision: number;
}

export interface ModelStream {
  readonly token: number;
  readonly requests: rpc.WatchRequest[];
  readonly responses: ResponseQueue<rpc.WatchResponse>;
  readonly watchers: Map<number, ModelWatcher>;
  readonly waitingSince: () => number;
}

export class ModelWatchServer {
  readonly streams: Set<ModelStream> = new Set();
  /** The events of each revision. */
  readonly history: rpc.Event[][] = [[], []];
  /** A stream that was opened with a lower token cannot create watchers. */
  token = 0;
  staleTokenError: rpc.EtcdStatus = rpc.EtcdErrors.invalidAuthToken;
  compactRevision = 0;
  /** Like grpc-proxy, ignores progress requests. */
  readonly #isProxy: boolean;

  constructor(isProxy = false) {
    this.#isProxy = isProxy;
  }

  get revision(): number {
    return this.history.length - 1;
  }

  get watcherCount(): number {
    return [...this.streams].reduce((sum, { watchers }) => sum + watchers.size, 0);
  }

  get invoker(): Invoker {
    return {
      isClosed: false,
      mayMove: true,
      usesTokens: true,
      unary: () => Promise.resolve({ header: rpc.ResponseHeader.create() }),
      findOrigin: () => undefined,
      scope: ({ signal }: CallOptions) => new CallScope(undefined, signal),
      bidiStream: (_method: unknown, _options: unknown, handler: WatchHandler) => ({
        responses: (scope: CallScope) => this.#responses(handler, scope),
      }),
    } as unknown as Invoker;
  }

  write(keys: readonly string[], value: Uint8Array = new Uint8Array()): void {
    const modRevision = this.history.length;
    const toKv = (key: string) =>
      rpc.KeyValue.create({ key: Buffer.from(key), value, modRevision });
    this.history.push(keys.map((key) => rpc.Event.create({ kv: toKv(key) })));
  }

  breakStreams(): void {
    for (const { responses } of this.streams) responses.end();
  }

  /** Cancels all watchers like a member that is short of memory. */
  evict(): void {
    const fields = { canceled: true, compactRevision: this.revision };
    for (const stream of this.streams) {
      for (const watchId of stream.watchers.keys()) {
        this.#send(stream, { ...fields, watchId, cancelReason: rpc.WATCHER_REFUSAL });
      }
      stream.watchers.clear();
    }
  }

  /** Handles the waiting requests, and sends each watcher its next revision. */
  step(): void {
    for (const stream of this.streams) {
      for (const request of stream.requests.splice(0)) this.#handle(stream, request);
      for (const [watchId, watcher] of stream.watchers) this.#catchUp(stream, watchId, watcher);
    }
  }

  async *#responses(handler: WatchHandler, scope: CallScope): AsyncGenerator<rpc.WatchResponse> {
    for (await Promise.resolve(); !scope.isAborted; await new Promise(setImmediate)) {
      const responses = new ResponseQueue<rpc.WatchResponse>(Infinity);
      const watchers = new Map<number, ModelWatcher>();
      const stream: ModelStream = {
        token: this.token,
        requests: [],
        responses,
        watchers,
        waitingSince: handler.waitingSince,
      };
      this.streams.add(stream);
      const unsubscribe = scope.onAbort(() => {
        responses.end();
        this.streams.delete(stream);
      });
      try {
        const path = { isDirect: false, balancesRequests: true };
        handler.onOpen({ write: (request) => stream.requests.push(request), abandon() {}, path });
        for await (const response of responses) {
          const error = handler.errorOf?.(response);
          if (error?.is(rpc.EtcdErrors.invalidAuthToken) === true) break;
          if (error !== undefined) throw error;
          yield response;
        }
      } finally {
        unsubscribe();
        this.streams.delete(stream);
        handler.onClose();
      }
    }
  }

  #send({ responses }: ModelStream, fields: Partial<rpc.WatchResponse>): void {
    const header = rpc.ResponseHeader.create({ revision: this.revision });
    responses.push(rpc.WatchResponse.create({ header, ...fields }));
  }

  #handle(stream: ModelStream, { createRequest }: rpc.WatchRequest): void {
    if (createRequest !== undefined) return this.#create(stream, createRequest);
    const isSynced = ({ request, nextRevision }: ModelWatcher): boolean =>
      nextRevision > this.revision && request.startRevision <= this.revision;
    if (!this.#isProxy && [...stream.watchers.values()].every(isSynced)) {
      this.#send(stream, { watchId: -1 });
    }
  }

  #create(stream: ModelStream, request: rpc.WatchCreateRequest): void {
    const refuse = (cancelReason: string): void =>
      this.#send(stream, { watchId: -1, created: true, canceled: true, cancelReason });
    if (stream.token < this.token) return refuse(this.staleTokenError.message);
    if (Buffer.compare(request.key, request.rangeEnd) === 0) {
      return refuse("mvcc: watcher range is empty");
    }
    const { watchId } = request;
    const nextRevision = request.startRevision || this.revision + 1;
    stream.watchers.set(watchId, { request, nextRevision });
    this.#send(stream, { watchId, created: true });
  }

  /** As in etcd, a compacted watcher stays until the client cancels it. */
  #catchUp(stream: ModelStream, watchId: number, watcher: ModelWatcher): void {
    const { compactRevision } = this;
    if (watcher.nextRevision < compactRevision) {
      watcher.nextRevision = Infinity;
      return this.#send(stream, { watchId, canceled: true, compactRevision });
    }
    let events: rpc.Event[] = [];
    while (events.length === 0 && watcher.nextRevision <= this.revision) {
      const all = this.history[watcher.nextRevision++]!;
      events = all.filter(({ kv }) => Buffer.compare(kv!.key, watcher.request.key) === 0);
    }
    for (const [i, event] of events.entries()) {
      this.#send(stream, { watchId, events: [event], fragment: i < events.length - 1 });
    }
  }
}

type WatchHandler = StreamHandler<rpc.WatchRequest, rpc.WatchResponse>;
