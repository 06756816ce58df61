/** Plans the write of a new node, or of one that replaces a file. */
import { compare, deleteOp, keyExists, type KeyValue, putOp, toBytes } from "@kvorum/proto";
import { keyToBytes } from "../../lib/bytes.ts";
import type { SetOptions } from "../tree.ts";
import { type Change, changedAt, directoryNode, fileNode } from "./change.ts";
import { hasConditions } from "./conditions.ts";
import { markerOf } from "./paths.ts";
import type { NodeLease } from "./request-lease.ts";
import { isUnchanged } from "./stored-node.ts";

type Written = Pick<Change, "guards" | "writes" | "node">;

export function writeDirectory(
  path: string,
  before: KeyValue | undefined,
  lease: NodeLease,
): Written {
  const marker = putOp(keyToBytes(markerOf(path)), "", { lease: lease.id });
  return {
    guards: before === undefined ? [] : [isUnchanged(before)],
    writes: before === undefined ? [marker] : [deleteOp(before.key), marker],
    node: (revision) => directoryNode(path, changedAt(revision), lease.lifetime),
  };
}

export function writeFileNode(
  path: string,
  before: KeyValue | undefined,
  options: SetOptions,
  lease: NodeLease,
): Written {
  const keepsValue = options.refresh && before !== undefined;
  const guards = before === undefined ? [] : guardsOf(before, options);
  if (keepsValue && before.lease === lease.id) {
    const node = fileNode(path, before.value, before, lease.lifetime);
    return { guards, writes: [], node: () => node };
  }
  const value = keepsValue ? before.value : toBytes(options.value ?? "");
  const put = putOp(before?.key ?? keyToBytes(path), value, { lease: lease.id, prevKv: true });
  return {
    guards,
    writes: [put],
    node: (revision, replaced) =>
      fileNode(path, value, changedAt(revision, replaced), lease.lifetime),
  };
}

/** Unconditional writes do not conflict with each other. */
function guardsOf(before: KeyValue, options: SetOptions): Change["guards"] {
  if (options.refresh || hasConditions(options)) return [isUnchanged(before)];
  return [keyExists(before.key), compare(before.key, "lease", "=", before.lease)];
}
