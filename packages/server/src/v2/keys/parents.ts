/** The ancestor directories of a node, which determine whether it may exist and how long it may live. */
import { type Compare, keyMissing, type KeyValue, putOp, type RequestOp } from "@kvorum/proto";
import { keyToBytes } from "../../lib/bytes.ts";
import { TreeError } from "../tree-error.ts";
import { keysOf, markerOf, parentOf, toText } from "./paths.ts";
import type { Snapshot } from "./snapshot.ts";
import { isMarkerOf, isUnchanged, lookUpNode } from "./stored-node.ts";

export interface Parents {
  /** The lease of the nearest ancestor with a TTL, or 0n if there is none. */
  readonly lease: bigint;
  /** Guards that hold as long as a node can exist under these directories with this lease. */
  readonly guards: readonly Compare[];
  /** Writes the parent's marker if it is missing, so that the directory outlives its last child. */
  readonly parentMarker: readonly RequestOp[];
}

/**
 * Walks up to the first directory with a marker. That is sufficient, because its ancestors must be
 * directories and its lease already reflects theirs. Throws "Not a directory" if an ancestor is a file.
 */
export async function parentsOf(snapshot: Snapshot, path: string): Promise<Parents> {
  const parent = parentOf(path);
  const guards: Compare[] = [];
  let marker: KeyValue | undefined;
  for (let at = parent; at !== ""; at = parentOf(at)) {
    marker = await find(snapshot, markerOf(at), guards);
    if (marker !== undefined) break;
    for (const key of keysOf(at)) {
      const file = await find(snapshot, key, guards);
      if (file !== undefined) guards.push(...(await directoryGuards(snapshot, at)));
    }
  }
  const lease = marker?.lease ?? 0n;
  if (marker !== undefined) guards.push(isUnchanged(marker));
  const hasMarker = parent === "" || (marker !== undefined && isMarkerOf(parent, marker));
  return {
    lease,
    guards,
    parentMarker: hasMarker ? [] : [putOp(keyToBytes(markerOf(parent)), "", { lease })],
  };
}

/** Reads a key. If it is missing, adds a guard that it is still missing. */
async function find(
  snapshot: Snapshot,
  key: string,
  guards: Compare[],
): Promise<KeyValue | undefined> {
  const page = await snapshot.read(keyToBytes(key));
  if (page?.kvs.length === 0) guards.push(keyMissing(keyToBytes(key)));
  return page?.kvs[0];
}

async function directoryGuards(snapshot: Snapshot, path: string): Promise<readonly Compare[]> {
  const node = await lookUpNode(snapshot, path);
  if (node.kind !== "directory") throw new TreeError(104, toText(path), snapshot.revision);
  return node.guards;
}

/**
 * Returns the error for a missing path. It names the ancestor that is a file, if any, and otherwise the topmost missing
 * node.
 */
export async function notFoundError(snapshot: Snapshot, path: string): Promise<TreeError> {
  let missing = path;
  for (let at = parentOf(path); at !== ""; at = parentOf(at)) {
    const { kind } = await lookUpNode(snapshot, at);
    if (kind === "file") return new TreeError(104, toText(at), snapshot.revision);
    if (kind === "directory") break;
    missing = at;
  }
  return new TreeError(100, toText(missing), snapshot.revision);
}
