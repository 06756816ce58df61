/** Reads a file, or a directory with its children. */
import type { GetOptions, TreeNode } from "../tree.ts";
import { directoryNode, type TreeContext, fileNode } from "./change.ts";
import { listDirectory } from "./listing.ts";
import { notFoundError, parentsOf } from "./parents.ts";
import { isMarkerOf, lookUpNode } from "./stored-node.ts";

export async function getNode(
  path: string,
  { recursive }: Pick<GetOptions, "recursive">,
  request: TreeContext,
): Promise<TreeNode> {
  const { snapshot, lifetimes } = request;
  if (path === "") {
    const nodes = await listDirectory(path, recursive, 0n, request);
    return nodes.length === 0 ? { dir: true } : { dir: true, nodes };
  }
  const node = await lookUpNode(snapshot, path);
  if (node.kind === "missing") throw await notFoundError(snapshot, path);
  const { kv } = node;
  const isMarked = node.kind === "file" || isMarkerOf(path, kv);
  // Every node under a directory with a TTL has a lease, so a node without one needs no parent lookup.
  const parent = isMarked && kv.lease === 0n ? 0n : (await parentsOf(snapshot, path)).lease;
  const lease = isMarked ? kv.lease : parent;
  const lifetime = await lifetimes.reported(lease, parent);
  if (node.kind === "file") return fileNode(path, kv.value, kv, lifetime);
  const nodes = await listDirectory(path, recursive, lease, request);
  return directoryNode(path, kv, lifetime, nodes);
}
