/** Plans the write of a new node, or of one that replaces a file. */
import { compare, deleteOp, keyExists, type KeyValue, putOp, toBytes } from "@kvorum/proto";
import { keyToBytes } from "../../lib/bytes.ts";
import type { SetOptions } from "../tree.ts";
import { type Change, revisionsAfterWrite, directoryNode, fileNode } from "./change.ts";
import { hasConditions } from "./conditions.ts";
import { markerKey } from "./paths.ts";
import type { NodeLease } from "./request-lease.ts";
import { unchangedGuard } from "./stored-node.ts";

type WritePlan = Pick<Change, "guards" | "writes" | "node">;

export function writeDirectory(
  path: string,
  before: KeyValue | undefined,
  lease: NodeLease,
): WritePlan {
  const marker = putOp(keyToBytes(markerKey(path)), "", { lease: lease.id });
  return {
    guards: before === undefined ? [] : [unchangedGuard(before)],
    writes: before === undefined ? [marker] : [deleteOp(before.key), marker],
    node: (revision) => directoryNode(path, revisionsAfterWrite(revision), lease.ttlFields),
  };
}

export function writeFileNode(
  path: string,
  before: KeyValue | undefined,
  options: SetOptions,
  lease: NodeLease,
): WritePlan {
  const keepsValue = options.refresh && before !== undefined;
  const guards = before === undefined ? [] : overwriteGuards(before, options);
  if (keepsValue && before.lease === lease.id) {
    const node = fileNode(path, before.value, before, lease.ttlFields);
    return { guards, writes: [], node: () => node };
  }
  const value = keepsValue ? before.value : toBytes(options.value ?? "");
  const put = putOp(before?.key ?? keyToBytes(path), value, { lease: lease.id, prevKv: true });
  return {
    guards,
    writes: [put],
    node: (revision, replaced) =>
      fileNode(path, value, revisionsAfterWrite(revision, replaced), lease.ttlFields),
  };
}

/** Unconditional writes do not conflict with each other. */
function overwriteGuards(before: KeyValue, options: SetOptions): Change["guards"] {
  if (options.refresh || hasConditions(options)) return [unchangedGuard(before)];
  return [keyExists(before.key), compare(before.key, "lease", "=", before.lease)];
}
