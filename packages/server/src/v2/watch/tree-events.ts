/** Converts node changes into the events of the etcd v2 API. */
import type { KeyValue } from "@kvorum/proto";
import { revisionsAfterWrite, directoryNode, toIndexFields, fileNode } from "../keys/change.ts";
import type { TtlFields } from "../keys/node-ttls.ts";
import { toText } from "../keys/paths.ts";
import type { Action, TreeEvent, TreeNode } from "../tree.ts";
import type { NodeChange } from "./node-changes.ts";

const IN_ORDER_NAME = /\/\d{20}$/;

/** Returns the TTL to report for a node with this lease. */
export type TtlLookup = (lease: bigint) => TtlFields;

export function eventsOf(changes: readonly NodeChange[], getTtlFields: TtlLookup): TreeEvent[] {
  return changes.map((change) => toEvent(change, getTtlFields));
}

/**
 * Combines all changes of a revision into one event. A waiting client resumes after the event's index, so it would miss
 * further events with the same index. The event names the deepest directory that contains all the changes.
 */
export function toCombinedEvent(
  changes: readonly NodeChange[],
  getTtlFields: TtlLookup,
): [TreeEvent] {
  const [first, ...others] = changes as readonly [NodeChange, ...NodeChange[]];
  if (others.length === 0) return [toEvent(first, getTtlFields)];
  const actions = new Set(changes.map(getAction));
  const path = others.reduce((common, change) => commonPath(common, change.path), first.path);
  const action = actions.size === 1 ? getAction(first) : "set";
  return [{ action, node: { key: toText(path), dir: true, modifiedIndex: first.revision } }];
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
