/** A planned write: one transaction, and the response to return if it succeeds. */
import {
  type Compare,
  type KeyRange,
  type KeyValue,
  type RequestOp,
  toText as toValue,
} from "@kvorum/proto";
import type { Action, TreeNode } from "../tree.ts";
import type { Lifetime, Lifetimes } from "./lifetimes.ts";
import { toText } from "./paths.ts";
import type { RequestLease } from "./request-lease.ts";
import type { Snapshot } from "./snapshot.ts";

/** The state against which a change is planned. */
export interface TreeContext {
  readonly snapshot: Snapshot;
  readonly lifetimes: Lifetimes;
}

export interface SetContext extends TreeContext {
  /** The lease to attach to the node. */
  readonly lease: RequestLease;
}

export interface Change {
  readonly action: Action;
  /** The transaction has no effect unless all of these hold. */
  readonly guards: readonly Compare[];
  readonly writes: readonly RequestOp[];
  /** The put of the parent's directory marker. Included only if the caller has permission to write it. */
  readonly parentMarker?: readonly RequestOp[];
  /** The node's previous lease. It is revoked if no other key is attached to it. */
  readonly previousLease?: bigint | undefined;
  /**
   * Key ranges of a large directory. They are deleted after the transaction, which would otherwise block the
   * member.
   */
  readonly bulkDeletes?: readonly KeyRange[];
  /**
   * `node` and `prevNode` build the node after and before the change. `replaced` is the previous key-value, if a put
   * requested it.
   */
  readonly node: (revision: number, replaced?: KeyValue) => TreeNode;
  readonly prevNode?: (replaced?: KeyValue) => TreeNode;
}

type Revisions = Pick<KeyValue, "createRevision" | "modRevision">;

/**
 * Returns the revisions of a node written at `modRevision`. It counts as newly created unless `before` is
 * given.
 */
export function changedAt(modRevision: number, before?: KeyValue): Revisions {
  return { modRevision, createRevision: before?.createRevision ?? modRevision };
}

/** Returns the `prevNode` of the response for the file that a change replaces or deletes, if there is one. */
export async function previousFile(
  path: string,
  before: KeyValue | undefined,
  directoryLease: bigint,
  { lifetimes }: TreeContext,
): Promise<Pick<Change, "prevNode">> {
  if (before === undefined) return {};
  const lifetime = await lifetimes.reported(before.lease, directoryLease);
  return { prevNode: (replaced = before) => fileNode(path, replaced.value, replaced, lifetime) };
}

export function fileNode(
  path: string,
  value: Uint8Array,
  revisions: Revisions,
  lifetime: Lifetime,
): TreeNode {
  return { key: toText(path), value: toValue(value), ...lifetime, ...indexes(revisions) };
}

export function directoryNode(
  path: string,
  revisions: Revisions,
  lifetime: Lifetime,
  nodes: readonly TreeNode[] = [],
): TreeNode {
  const listed = nodes.length === 0 ? {} : { nodes };
  return { key: toText(path), dir: true, ...lifetime, ...listed, ...indexes(revisions) };
}

export function indexes({ modRevision, createRevision }: Revisions): TreeNode {
  return { modifiedIndex: modRevision, createdIndex: createRevision };
}
