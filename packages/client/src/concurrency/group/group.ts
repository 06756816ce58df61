import { type Bytes, type Event, type KeyRange, prefixRange, queuePrefix } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import { WatchCompactedError } from "../../rpc/watcher.ts";
import { CallScope } from "../../transport/call-scope.ts";
import type { CallOptions } from "../../transport/options.ts";
import { throwUnlessTransient, RETRY_DELAY_MS } from "../retry.ts";
import type { WaitOptions } from "../wait.ts";
import { assertMemberName, type GroupMember, groupRange, toMember } from "./group-keys.ts";
import { type GroupChange, GroupState } from "./group-state.ts";
import { Membership, type MembershipOptions } from "./membership.ts";

export interface JoinOptions extends MembershipOptions, WaitOptions {}

/**
 * Group membership for service discovery. Each member has an ephemeral key `<group>/<member>` with its value.
 * Any client that writes such a key with a lease is also a member.
 */
export class Group {
  readonly #client: KeyspaceClient;
  readonly #prefix: Uint8Array;

  constructor(client: KeyspaceClient, name: Bytes) {
    this.#client = client;
    this.#prefix = queuePrefix(name);
  }

  /** All members, in the order in which they joined. */
  async members(options?: CallOptions): Promise<GroupMember[]> {
    const { kvs } = await this.#client.kv.range(groupRange(this.#prefix), options);
    return kvs.flatMap((kv) => toMember(this.#prefix, kv) ?? []);
  }

  /**
   * Yields the current members, and then the joins, departures and value changes of each revision. Survives
   * broken connections and Raft elections. Stops when the loop exits or the signal aborts. Throws any other
   * read or watch error.
   *
   * With Kvorum, no change is missed. With etcd, a compaction while the watch is disconnected can hide members
   * that joined and left during that time.
   */
  watch(options: Pick<CallOptions, "signal"> = {}): AsyncGenerator<GroupChange, void, void> {
    return watchGroup(this.#client, this.#prefix, options.signal);
  }

  /**
   * Joins the group with a new session. If another session holds the name, such as this process's session from
   * before a crash, waits for it to expire. Throws `contextDeadlineExceeded` on timeout and `contextCanceled`
   * on abort, after cleaning up.
   */
  async join(
    name: string,
    { timeoutMs, signal, ...options }: JoinOptions = {},
  ): Promise<Membership> {
    assertMemberName(name);
    const membership = new Membership(this.#client, this.#prefix, name, options);
    try {
      await membership.joined({ timeoutMs, signal });
      return membership;
    } catch (error) {
      await membership.leave();
      throw error;
    }
  }
}

async function* watchGroup(
  client: KeyspaceClient,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
): AsyncGenerator<GroupChange, void, void> {
  const scope = new CallScope(undefined, signal);
  const state = new GroupState(prefix);
  // Undefined if a full read is needed: initially, and when the events after the last known revision are unavailable.
  let revision: number | undefined;
  while (!scope.isAborted) {
    try {
      if (revision === undefined) {
        const { kvs, header } = await client.kv.range(groupRange(prefix), { signal });
        revision = header?.revision ?? 0;
        state.load(kvs);
        if (state.hasChanges) yield state.take(revision);
      }
      for await (const events of watchRevisionsAfter(client, prefix, revision, signal)) {
        revision = events[0]?.kv?.modRevision ?? revision;
        for (const event of events) state.apply(event);
        if (state.hasChanges) yield state.take(revision);
      }
    } catch (thrown) {
      if (scope.isAborted) return;
      throwUnlessTransient(thrown);
      if (thrown instanceof WatchCompactedError) revision = undefined;
      await scope.sleep(RETRY_DELAY_MS);
    }
  }
}

/** Yields the events after `revision`, grouped by revision. */
async function* watchRevisionsAfter(
  client: KeyspaceClient,
  prefix: Uint8Array,
  revision: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly Event[], void, void> {
  const range = prefixRange(prefix);
  let next = revision + 1;
  for (;;) {
    try {
      // Progress notifications keep an idle watch from falling behind compaction.
      const watchOptions = { startRevision: next, signal, progressNotify: true };
      for await (const { events } of client.watch({ ...range, ...watchOptions })) {
        yield* groupByRevision(events);
        next = (events.at(-1)?.kv?.modRevision ?? next - 1) + 1;
      }
      return;
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
      const to = error.compactRevision;
      const events = await readCompactedEvents(client, { ...range, from: next, to }, signal);
      if (events === undefined) throw error;
      yield* groupByRevision(events);
      next = to + 1;
    }
  }
}

function* groupByRevision(events: readonly Event[]): Generator<readonly Event[], void, void> {
  for (let first = 0; first < events.length; ) {
    const revision = events[first]?.kv?.modRevision;
    const next = events.findIndex(({ kv }, i) => i > first && kv?.modRevision !== revision);
    const end = next < 0 ? events.length : next;
    yield events.slice(first, end);
    first = end;
  }
}

/** A key range and an inclusive range of revisions. */
interface MissedRange extends KeyRange {
  readonly from: number;
  readonly to: number;
}

/**
 * Reads the events that a watch missed due to compaction from Kvorum's history. Returns undefined if the
 * responding member does not have them, as with etcd.
 */
async function readCompactedEvents(
  client: KeyspaceClient,
  { from, to, ...range }: MissedRange,
  signal: AbortSignal | undefined,
): Promise<Event[] | undefined> {
  const events: Event[] = [];
  const request = { ...range, fromRevision: from, toRevision: to };
  try {
    for await (const { header, reach, changes } of client.history.changes(request, { signal })) {
      const isComplete = (reach?.revision ?? 0) < from && (header?.revision ?? to) >= to;
      if (!isComplete) return undefined;
      events.push(...changes.flatMap(({ event }) => event ?? []));
    }
    return events;
  } catch {
    return undefined; // The caller falls back to a full read, which surfaces the error if it persists.
  }
}
