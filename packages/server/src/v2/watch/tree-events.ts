/** Converts node changes into the events of the etcd v2 API. */
import type { KeyValue } from "@kvorum/proto";
import { changedAt, directoryNode, indexes, fileNode } from "../keys/change.ts";
import type { Lifetime } from "../keys/lifetimes.ts";
import { toText } from "../keys/paths.ts";
import type { Action, TreeEvent, TreeNode } from "../tree.ts";
import type { NodeChange } from "./node-changes.ts";

const IN_ORDER = /\/\d{20}$/;

/** Returns the TTL to report for a node with this lease. */
export type LifetimeOf = (lease: bigint) => Lifetime;

export function eventsOf(changes: readonly NodeChange[], lifetimeOf: LifetimeOf): TreeEvent[] {
  return changes.map((change) => eventOf(change, lifetimeOf));
}

/**
 * Combines all changes of a revision into one event. A waiting client resumes after the event's index, so it
 * would miss further events with the same index. The event names the deepest directory that contains all the
 * changes.
 */
export function combinedEventOf(
  changes: readonly NodeChange[],
  lifetimeOf: LifetimeOf,
): [TreeEvent] {
  const [first, ...others] = changes as readonly [NodeChange, ...NodeChange[]];
  if (others.length === 0) return [eventOf(first, lifetimeOf)];
  const actions = new Set(changes.map(actionOf));
  const path = others.reduce((common, change) => commonPath(common, change.path), first.path);
  const action = actions.size === 1 ? actionOf(first) : "set";
  return [{ action, node: { key: toText(path), dir: true, modifiedIndex: first.revision } }];
}

function eventOf(change: NodeChange, lifetimeOf: LifetimeOf): TreeEvent {
  const { path, revision, isDirectory, after, before } = change;
  const toNode = (kv: KeyValue, asDirectory: boolean): TreeNode => {
    const lifetime = lifetimeOf(kv.lease);
    if (asDirectory) return directoryNode(path, kv, lifetime);
    return fileNode(path, kv.value, kv, lifetime);
  };
  const removedNode = {
    key: toText(path),
    ...(isDirectory && { dir: true as const }),
    ...indexes(changedAt(revision, before?.kv)),
  };
  return {
    action: actionOf(change),
    node: after === undefined ? removedNode : toNode(after, isDirectory),
    ...(before && { prevNode: toNode(before.kv, before.isDirectory) }),
  };
}

/**
 * The store does not record how a value was written. A new key with an in-order name is reported as `create`, because
 * only POST generates such names.
 */
function actionOf({ path, after, isExpiry }: NodeChange): Action {
  if (after !== undefined) return after.version === 1 && IN_ORDER.test(path) ? "create" : "set";
  return isExpiry ? "expire" : "delete";
}

function commonPath(one: string, other: string): string {
  const names = other.split("/");
  const end = one.split("/").findIndex((name, index) => name !== names[index]);
  return end < 0 ? one : names.slice(0, end).join("/");
}
