/** Implements `wait=true`, which returns the next change of a node, or all changes with `stream=true`. */
import { EtcdError } from "@kvorum/proto";
import type { MemberPort } from "../../member/ports.ts";
import type { KeyClock } from "../keys/key-tree.ts";
import { Lifetimes } from "../keys/lifetimes.ts";
import type { EventSource } from "../route.ts";
import type { TreeEvent } from "../tree.ts";
import { MergedChanges } from "./merged-changes.ts";
import { type NodeChange, nodeChanges } from "./node-changes.ts";
import { combinedEventOf, eventsOf, type LifetimeOf } from "./tree-events.ts";
import { WatchedPath } from "./watched-path.ts";

export interface WaitOptions {
  readonly path: string;
  readonly recursive: boolean;
  readonly stream: boolean;
  /** The first revision to report, or 0 for the next revision. */
  readonly waitIndex: number;
}

/** Resolves once the history is known to contain every requested event. Rejects with a `TreeError` if it does not. */
export async function waitForEvents(
  member: MemberPort,
  clock: KeyClock,
  { path, recursive, stream, waitIndex }: WaitOptions,
): Promise<EventSource> {
  const watched = new WatchedPath(path, recursive);
  const currentRevision = member.currentRevision;
  const changes = new MergedChanges(member, watched.ranges, waitIndex || currentRevision + 1);
  try {
    await changes.begin(currentRevision);
  } catch (error) {
    changes.close();
    throw error;
  }
  const toEvents = stream ? eventsOf : combinedEventOf;
  const lifetimes = new Lifetimes(member, clock);
  const pause = (): Promise<void> => new Promise((resolve) => clock.defer(resolve));
  const events = async function* (): AsyncGenerator<TreeEvent> {
    for (let all = await changes.next(); all !== undefined; all = await changes.next()) {
      const visible = await nodeChanges(all, watched, member, pause);
      if (visible.length === 0) continue;
      if (!stream) changes.close();
      yield* toEvents(visible, await lifetimesIn(visible, lifetimes));
    }
  };
  return { [Symbol.asyncIterator]: events, close: () => changes.close() };
}

/** Only the leader knows the remaining TTL of leases. If there is no leader, events omit it. */
async function lifetimesIn(
  changes: readonly NodeChange[],
  lifetimes: Lifetimes,
): Promise<LifetimeOf> {
  const kvs = changes.flatMap(({ after, before }) => [after, before?.kv]);
  try {
    const left = await lifetimes.secondsLeft(kvs.map((kv) => kv?.lease ?? 0n));
    return (lease) => lifetimes.toLifetime(left.get(lease)!);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return () => ({});
  }
}
