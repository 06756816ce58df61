/** Implements `wait=true`, which returns the next change of a node, or all changes with `stream=true`. */
import { EtcdError, type KeyValue } from "@kvorum/proto";
import type { Slicer } from "../../../base/lib/steps.ts";
import { UNSLICED } from "../../../base/lib/sliced-text.ts";
import { revisionsAfterWrite, directoryNode, toIndexFields, fileNode } from "../keys/change.ts";
import type { TreeClock } from "../keys/key-tree.ts";
import { NodeTtls, type TtlFields } from "../keys/node-ttls.ts";
import { toText } from "../keys/paths.ts";
import type { EventSource } from "../route.ts";
import type { TreeEvent, Action, TreeNode } from "../tree.ts";
import { MergedChanges } from "./merged-changes.ts";
import { endsStep, type NodeChange, toNodeChanges } from "./node-changes.ts";
import { WatchedPath } from "./watched-path.ts";
import type { ChangeSource } from "./range-changes.ts";

export interface WaitOptions {
  readonly path: string;
  readonly recursive: boolean;
  readonly stream: boolean;
  /** The first revision to report, or 0 for the next revision. */
  readonly waitIndex: number;
}

/** Resolves once the history is known to contain every requested event. Rejects with a `TreeError` if it does not. */
export async function waitForEvents(
  source: ChangeSource,
  clock: TreeClock,
  { path, recursive, stream, waitIndex }: WaitOptions,
  slicer: Slicer = UNSLICED,
): Promise<EventSource> {
  const { member } = source;
  const watched = new WatchedPath(path, recursive);
  const currentRevision = member.currentRevision;
  const changes = new MergedChanges(
    source,
    watched.ranges,
    waitIndex || currentRevision + 1,
    slicer,
  );
  try {
    await changes.waitForStart(currentRevision);
  } catch (error) {
    changes.close();
    throw error;
  }
  const ttls = new NodeTtls(member, clock, slicer);
  let revisions = 0;
  const events = async function* (): AsyncGenerator<TreeEvent> {
    for (let batch = await changes.next(); batch !== undefined; batch = await changes.next()) {
      if (endsStep(revisions++, slicer)) await slicer.pause();
      const visible = await toNodeChanges(batch, watched, member, slicer);
      if (visible.length === 0) continue;
      if (!stream) changes.close();
      if (!stream && visible.length > 1) {
        yield await toCombinedEvent(visible, slicer);
        continue;
      }
      const getTtlFields = await fetchTtls(visible, ttls);
      for (const [index, change] of visible.entries()) {
        if (endsStep(index, slicer)) await slicer.pause();
        yield toEvent(change, getTtlFields);
      }
    }
  };
  return { [Symbol.asyncIterator]: events, close: () => changes.close() };
}

/** Only the leader knows the remaining TTL of leases. If there is no leader, events omit it. */
async function fetchTtls(changes: readonly NodeChange[], ttls: NodeTtls): Promise<TtlLookup> {
  const leases = function* (): Generator<bigint> {
    for (const { after, before } of changes) yield* [after?.lease ?? 0n, before?.kv.lease ?? 0n];
  };
  try {
    const remainingSeconds = await ttls.secondsLeft(leases());
    return (lease) => ttls.toTtlFields(remainingSeconds.get(lease)!);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return () => ({});
  }
}

const IN_ORDER_NAME = /\/\d{20}$/;

/** Returns the TTL to report for a node with this lease. */
type TtlLookup = (lease: bigint) => TtlFields;

/**
 * Combines all changes of a revision into one event. A waiting client resumes after the event's index, so it would miss
 * further events with the same index. The event names the deepest directory that contains all the changes.
 */
async function toCombinedEvent(changes: readonly NodeChange[], slicer: Slicer): Promise<TreeEvent> {
  const first = changes[0]!;
  let [path, action] = [first.path, getAction(first)];
  for (const [index, change] of changes.entries()) {
    if (endsStep(index, slicer)) await slicer.pause();
    if (!change.path.startsWith(`${path}/`)) path = commonPath(path, change.path);
    if (getAction(change) !== action) action = "set";
  }
  return { action, node: { key: toText(path), dir: true, modifiedIndex: first.revision } };
}

function toEvent(change: NodeChange, getTtlFields: TtlLookup): TreeEvent {
  const { path, revision, isDirectory, after, before } = change;
  const toNode = (kv: KeyValue, asDirectory: boolean): TreeNode => {
    const ttlFields = getTtlFields(kv.lease);
    if (asDirectory) return directoryNode(path, kv, ttlFields);
    return fileNode(path, kv.value, kv, ttlFields);
  };
  const removedNode = {
    key: toText(path),
    ...(isDirectory && { dir: true as const }),
    ...toIndexFields(revisionsAfterWrite(revision, before?.kv)),
  };
  return {
    action: getAction(change),
    node: after === undefined ? removedNode : toNode(after, isDirectory),
    ...(before && { prevNode: toNode(before.kv, before.isDirectory) }),
  };
}

/**
 * The store does not record how a value was written. A new key with an in-order name is reported as `create`, because
 * only POST generates such names.
 */
function getAction({ path, after, isExpiry }: NodeChange): Action {
  if (after !== undefined) {
    return after.version === 1 && IN_ORDER_NAME.test(path) ? "create" : "set";
  }
  return isExpiry ? "expire" : "delete";
}

function commonPath(a: string, b: string): string {
  const names = b.split("/");
  const end = a.split("/").findIndex((name, index) => name !== names[index]);
  return end < 0 ? a : names.slice(0, end).join("/");
}
