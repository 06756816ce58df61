/** Implements `wait=true`, which returns the next change of a node, or all changes with `stream=true`. */
import { EtcdError } from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { TreeClock } from "../keys/key-tree.ts";
import { NodeTtls } from "../keys/node-ttls.ts";
import type { EventSource } from "../route.ts";
import type { TreeEvent } from "../tree.ts";
import { MergedChanges } from "./merged-changes.ts";
import { type NodeChange, toNodeChanges } from "./node-changes.ts";
import { toCombinedEvent, eventsOf, type TtlLookup } from "./tree-events.ts";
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
  member: MemberInterface,
  clock: TreeClock,
  { path, recursive, stream, waitIndex }: WaitOptions,
): Promise<EventSource> {
  const watched = new WatchedPath(path, recursive);
  const currentRevision = member.currentRevision;
  const changes = new MergedChanges(member, watched.ranges, waitIndex || currentRevision + 1);
  try {
    await changes.waitForStart(currentRevision);
  } catch (error) {
    changes.close();
    throw error;
  }
  const convert = stream ? eventsOf : toCombinedEvent;
  const ttls = new NodeTtls(member, clock);
  const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => clock.defer(resolve));
  const events = async function* (): AsyncGenerator<TreeEvent> {
    for (let batch = await changes.next(); batch !== undefined; batch = await changes.next()) {
      const visible = await toNodeChanges(batch, watched, member, yieldToEventLoop);
      if (visible.length === 0) continue;
      if (!stream) changes.close();
      yield* convert(visible, await fetchTtls(visible, ttls));
    }
  };
  return { [Symbol.asyncIterator]: events, close: () => changes.close() };
}

/** Only the leader knows the remaining TTL of leases. If there is no leader, events omit it. */
async function fetchTtls(changes: readonly NodeChange[], ttls: NodeTtls): Promise<TtlLookup> {
  const kvs = changes.flatMap(({ after, before }) => [after, before?.kv]);
  try {
    const remainingSeconds = await ttls.secondsLeft(kvs.map((kv) => kv?.lease ?? 0n));
    return (lease) => ttls.toTtlFields(remainingSeconds.get(lease)!);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return () => ({});
  }
}
