/** A directory outlives its last child, so deleting that child must write a directory marker. */
import { deleteOp, keyRange, type KeyValue, type RequestOp } from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../lib/bytes.ts";
import type { Change } from "./change.ts";
import type { Parents } from "./parents.ts";
import { rangeUnder, parentPath, directoryPrefixes } from "./paths.ts";
import type { Snapshot } from "./snapshot.ts";
import { existsGuard } from "./stored-node.ts";

/** The half-open key range [`start`, `end`). */
export interface Span {
  readonly start: string;
  readonly end: string;
}

export function keySpan(key: string): Span {
  return { start: key, end: `${key}\0` };
}

/** `prefix` must end with a slash. */
export function prefixSpan(prefix: string): Span {
  return { start: prefix, end: `${prefix.slice(0, -1)}0` };
}

export function toDeleteOp({ start, end }: Span): RequestOp {
  const key = keyToBytes(start);
  return deleteOp(end === `${start}\0` ? key : keyRange(key, keyToBytes(end)));
}

/** Returns the guards and writes that keep the parent directory in existence when `deleted` is removed. */
export async function preserveParent(
  path: string,
  deleted: readonly Span[],
  parents: Parents,
  snapshot: Snapshot,
): Promise<Required<Pick<Change, "guards" | "parentMarker">>> {
  if (parents.parentMarker.length === 0) return { guards: [], parentMarker: [] };
  for (const prefix of directoryPrefixes(parentPath(path))) {
    const sibling = await findSurvivingKey(snapshot, prefix, deleted);
    if (sibling !== undefined) return { guards: [existsGuard(sibling)], parentMarker: [] };
  }
  return { guards: parents.guards, parentMarker: parents.parentMarker };
}

async function findSurvivingKey(
  snapshot: Snapshot,
  prefix: string,
  deleted: readonly Span[],
): Promise<KeyValue | undefined> {
  const { key, rangeEnd } = rangeUnder(prefix);
  for (let start = key; ; ) {
    const kv = (await snapshot.read({ key: start, rangeEnd }, 1))?.kvs[0];
    if (kv === undefined) return undefined;
    const found = bytesToKey(kv.key);
    const span = deleted.find(({ start: from, end }) => found >= from && found < end);
    if (span === undefined) return kv;
    start = keyToBytes(span.end);
  }
}
