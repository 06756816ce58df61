import { type Event, prefixRange } from "@kvorum/proto";
import { CallScope } from "../../transport/call-scope.ts";
import type { Namespace } from "../../namespace.ts";
import { WatchCompactedError } from "../../rpc/watcher.ts";
import { throwUnlessPassing } from "../throw-unless-passing.ts";
import { compactedEvents } from "./compacted-events.ts";
import { groupRange } from "./group-keys.ts";
import { type GroupChange, GroupState } from "./group-state.ts";

const PAUSE_MS = 100;

/** See Group.watch. */
export async function* watchGroup(
  client: Namespace,
  prefix: Uint8Array,
  signal: AbortSignal | undefined,
): AsyncGenerator<GroupChange, void, void> {
  const scope = new CallScope(undefined, signal);
  const state = new GroupState(prefix);
  // Undefined when the events after the last known revision are not there, so that only a read helps.
  let revision: number | undefined;
  while (!scope.isAborted) {
    try {
      if (revision === undefined) {
        const { kvs, header } = await client.kv.range(groupRange(prefix), { signal });
        revision = header?.revision ?? 0;
        state.load(kvs);
        if (state.hasNews) yield state.take(revision);
      }
      for await (const events of revisionsAfter(client, prefix, revision, signal)) {
        revision = events[0]?.kv?.modRevision ?? revision;
        for (const event of events) state.apply(event);
        if (state.hasNews) yield state.take(revision);
      }
    } catch (thrown) {
      if (scope.isAborted) return;
      throwUnlessPassing(thrown);
      if (thrown instanceof WatchCompactedError) revision = undefined;
      await scope.sleep(PAUSE_MS);
    }
  }
}

/** Yields the events after `revision`, those of each revision together. */
async function* revisionsAfter(
  client: Namespace,
  prefix: Uint8Array,
  revision: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly Event[], void, void> {
  const range = prefixRange(prefix);
  let next = revision + 1;
  for (;;) {
    try {
      // The server reports its progress now and then, so that a quiet watch does not fall behind compactions.
      const more = { startRevision: next, signal, hasLeader: true, progressNotify: true };
      for await (const { events } of client.watch({ ...range, ...more })) {
        yield* byRevision(events);
        next = (events.at(-1)?.kv?.modRevision ?? next - 1) + 1;
      }
      return;
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
      const to = error.compactRevision;
      const events = await compactedEvents(client, { ...range, from: next, to }, signal);
      if (events === undefined) throw error;
      yield* byRevision(events);
      next = to + 1;
    }
  }
}

function* byRevision(events: readonly Event[]): Generator<readonly Event[], void, void> {
  for (let first = 0; first < events.length; ) {
    const revision = events[first]?.kv?.modRevision;
    const next = events.findIndex(({ kv }, i) => i > first && kv?.modRevision !== revision);
    const end = next < 0 ? events.length : next;
    yield events.slice(first, end);
    first = end;
  }
}
