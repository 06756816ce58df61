/** A planned write: one transaction, and the response to return if it succeeds. */
import {
  type Compare,
  type KeyRange,
  type KeyValue,
  type RequestOp,
  toText as toValue,
} from "@kvorum/proto";
import type { Action, TreeNode } from "../tree.ts";
import type { TtlFields, NodeTtls } from "./node-ttls.ts";
import { toText } from "./paths.ts";
import type { RequestLease } from "./request-lease.ts";
import type { Snapshot } from "./snapshot.ts";

/** The state against which a change is planned. */
export interface TreeContext {
  readonly snapshot: Snapshot;
  readonly ttls: NodeTtls;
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
   * Key ranges of a large directory. They are deleted after the transaction, which would otherwise block the member.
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

/** Returns the revisions of a node written at `modRevision`. It counts as newly created unless `before` is given. */
export function revisionsAfterWrite(modRevision: number, before?: KeyValue): Revisions {
  return { modRevision, createRevision: before?.createRevision ?? modRevision };
}

/** Returns the `prevNode` of the response for the file that a change replaces or deletes, if there is one. */
export async function buildPrevNode(
  path: string,
  before: KeyValue | undefined,
  directoryLease: bigint,
  { ttls }: TreeContext,
): Promise<Pick<Change, "prevNode">> {
  if (before === undefined) return {};
  const ttlFields = await ttls.getTtlFields(before.lease, directoryLease);
  return { prevNode: (replaced = before) => fileNode(path, replaced.value, replaced, ttlFields) };
}

export function fileNode(
  path: string,
  value: Uint8Array,
  revisions: Revisions,
  ttlFields: TtlFields,
): TreeNode {
  return { key: toText(path), value: toValue(value), ...ttlFields, ...toIndexFields(revisions) };
}

export function directoryNode(
  path: string,
  revisions: Revisions,
  ttlFields: TtlFields,
  nodes: readonly TreeNode[] = [],
): TreeNode {
  const children = nodes.length === 0 ? {} : { nodes };
  return { key: toText(path), dir: true, ...ttlFields, ...children, ...toIndexFields(revisions) };
}

export function toIndexFields({ modRevision, createRevision }: Revisions): TreeNode {
  return { modifiedIndex: modRevision, createdIndex: createRevision };
}
