/** Serves history queries and purges. */
import {
  ChangesResponse,
  type ChangesRequest,
  EMPTY_BYTES,
  EtcdError,
  EtcdErrors,
  Event,
  Event_EventType,
  type KeyRange,
  KeyValue,
  Origin,
  PurgeResponse,
  type PurgeRequest,
  RangeAtResponse,
  type RangeAtRequest,
  Reach,
  ResponseHeader,
  RevisionAtResponse,
  type RevisionAtRequest,
} from "@kvorum/proto";
import type { Who } from "../../auth/caller.ts";
import { isSingleKey } from "../../history/archive/key-ranges.ts";
import type { Keys } from "../../history/archive/segment-reader.ts";
import type { Origin as KnownOrigin } from "../../history/origins/origin-page.ts";
import { type KeyChange, LargeQueries } from "../../history/reading/changes.ts";
import { Past } from "../../history/reading/past.ts";
import { assert } from "../../lib/assert.ts";
import { keyToBytes } from "../../lib/bytes.ts";
import { toKeyRange } from "../../mvcc/key-range.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { Proposals } from "../log/proposals.ts";

export interface HistoryServiceOptions {
  readonly state: StateMachine;
  readonly proposals: Proposals;
  readonly reads: Pick<LinearizableReads, "wait">;
}

export class HistoryService {
  readonly #options: HistoryServiceOptions;
  readonly #largeQueries = new LargeQueries();

  constructor(options: HistoryServiceOptions) {
    this.#options = options;
  }

  async *changes(request: ChangesRequest, who: Who): AsyncGenerator<ChangesResponse> {
    const check = this.#checkerOf(request, who);
    await this.#options.reads.wait();
    check();
    const past = this.#past();
    const beginning = await this.#beginning(past);
    const keys = toKeyRange(request.key, request.rangeEnd);
    const purged = keys.isPoint && this.#options.state.purges.wasPurged(keys.start);
    yield ChangesResponse.create({ ...beginning, purged });
    const { newestFirst, limit, keysOnly, prevKv: withPrevious, after } = request;
    const query = {
      keys,
      ...(await revisionsOf(past, request)),
      reach: beginning.reach.revision,
      newestFirst,
      limit: limit > 0 ? limit : Infinity,
      withPrevious,
      after: after && { main: after.revision, sub: after.sub },
    };
    for await (const { items, end } of past.changes(query, check, this.#largeQueries)) {
      const changes = items.map((change) => ({
        event: eventOf(change, keysOnly),
        sub: change.version.sub,
        origin: originOf(change.origin),
      }));
      yield ChangesResponse.create({ changes, more: end?.hasMore ?? false });
    }
  }

  async *rangeAt(request: RangeAtRequest, who: Who): AsyncGenerator<RangeAtResponse> {
    const check = this.#checkerOf(request, who);
    await this.#options.reads.wait();
    check();
    const past = this.#past();
    const revision = await this.#revisionOf(past, request);
    const time = await past.timeOf(revision);
    const first = { ...(await this.#beginning(past)), revision, time };
    const { limit, keysOnly, countOnly, origins: withOrigins } = request;
    const keys = toKeyRange(request.key, request.rangeEnd);
    const query = { keys, revision, limit: limit > 0 ? limit : Infinity, countOnly, withOrigins };
    for await (const { items, unknown, end } of past.rangeAt(query, check)) {
      yield RangeAtResponse.create({
        ...(unknown !== undefined && { ...first, unknown: unknown.map(keyRangeOf) }),
        kvs: items.map(({ record }) => keyValueOf(record, keysOnly)),
        origins: withOrigins ? items.map(({ origin }) => originOf(origin)) : [],
        more: end?.hasMore ?? false,
        count: end?.count ?? 0,
      });
    }
  }

  async revisionAt(request: RevisionAtRequest, who: Who): Promise<RevisionAtResponse> {
    const { state, reads } = this.#options;
    await reads.wait();
    if (state.auth.isEnabled) state.auth.checkUser(who());
    const past = this.#past();
    const revision = await this.#revisionOf(past, request);
    const time = await past.timeOf(revision);
    return RevisionAtResponse.create({ ...(await this.#beginning(past)), revision, time });
  }

  async purge(request: PurgeRequest, who: Who): Promise<PurgeResponse> {
    if (request.key.length === 0) throw EtcdError.from(EtcdErrors.emptyKey);
    const { state, proposals } = this.#options;
    const outcome = await proposals.submit("historyPurge", request, who());
    const removed = await outcome.removed;
    const counts = await this.#past().countHidden(outcome.purge, outcome.earlier);
    const compactRevision = Math.max(0, state.store.compactRevision);
    return PurgeResponse.create({ header: outcome.header, removed, compactRevision, ...counts });
  }

  isExpiry(revision: number): boolean {
    return this.#options.state.origins.find(revision)?.leaseExpired ?? false;
  }

  /**
   * Throws an `EtcdError` if the request has no key. Returns a function that throws one unless the caller can
   * read the range.
   */
  #checkerOf(range: KeyRange, who: Who): () => void {
    if (range.key.length === 0) throw EtcdError.from(EtcdErrors.emptyKey);
    return () => {
      const { auth, rights } = this.#options.state;
      if (auth.isEnabled) rights.range(who(), range);
    };
  }

  #past(): Past {
    const { state } = this.#options;
    return new Past(() => {
      const { store, origins, archive, clock, foreground } = state;
      assert(archive !== undefined, "the member has no archive");
      return { store, origins, archive, clock, foreground };
    });
  }

  async #revisionOf(
    past: Past,
    { revision, time }: Pick<RangeAtRequest, "revision" | "time">,
  ): Promise<number> {
    if (revision > 0) return revision;
    if (time > 0) return (await past.revisionAt(time)).revision;
    return this.#options.state.store.currentRevision;
  }

  async #beginning(past: Past): Promise<{ header: ResponseHeader; reach: Reach }> {
    const { revision, timeMs: time } = await past.reach();
    const header = ResponseHeader.create({ revision: this.#options.state.store.currentRevision });
    return { header, reach: Reach.create({ revision, time }) };
  }
}

/** Returns the first and last revision that a request covers. */
async function revisionsOf(
  past: Past,
  { fromRevision, toRevision, fromTime, toTime }: ChangesRequest,
): Promise<{ from: number; to: number }> {
  const from = fromTime > 0 ? (await past.lastKnownAt(fromTime - 1)) + 1 : 0;
  const to = toTime > 0 ? await past.lastKnownAt(toTime) : Infinity;
  return {
    from: Math.max(fromRevision, from),
    to: Math.min(toRevision > 0 ? toRevision : Infinity, to),
  };
}

function keyRangeOf(keys: Keys): KeyRange {
  const rangeEnd = isSingleKey(keys) ? EMPTY_BYTES : keyToBytes(keys.end ?? "\0");
  return { key: keyToBytes(keys.start), rangeEnd };
}

function eventOf({ version, record, previous }: KeyChange, keysOnly: boolean): Event {
  const { key, main: modRevision } = version;
  const prevKv = previous && keyValueOf(previous, keysOnly);
  if (record !== undefined) return Event.create({ kv: keyValueOf(record, keysOnly), prevKv });
  const kv = KeyValue.create({ key: keyToBytes(key), modRevision });
  return Event.create({ type: Event_EventType.DELETE, kv, prevKv });
}

function keyValueOf(record: Uint8Array, keysOnly: boolean): KeyValue {
  const kv = KeyValue.decode(record);
  if (keysOnly) kv.value = EMPTY_BYTES;
  return kv;
}

function originOf(origin: KnownOrigin | undefined): Origin {
  if (origin === undefined) return Origin.create();
  const { timeMs: time, user, address, leaseExpired } = origin;
  return { time, user, address, leaseExpired };
}
