/** Plans the deletion of a node: `delete` or `compareAndDelete`. */
import {
  type Compare,
  deleteOp,
  keyMissing,
  keyRange,
  type KeyValue,
  type RequestOp,
} from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../../base/lib/bytes.ts";
import { TreeError } from "../tree-error.ts";
import type { DeleteOptions } from "../tree.ts";
import {
  type Change,
  revisionsAfterWrite,
  directoryNode,
  toIndexFields,
  type TreeContext,
  buildPrevNode,
} from "./change.ts";
import { checkConditions, hasConditions } from "./conditions.ts";
import { notFoundError, type Parents, resolveParents } from "./parents.ts";
import { directoryPrefixes, parentPath, rangeUnder, toText } from "./paths.ts";
import type { Snapshot } from "./snapshot.ts";
import {
  checkNotRoot,
  existsGuard,
  type FoundNode,
  isMarkerOf,
  lookUpNode,
  readablePrefixes,
  unchangedGuard,
} from "./stored-node.ts";

interface Deletion extends Omit<Change, "writes"> {
  readonly deleted: readonly Span[];
}

export async function deleteNode(
  path: string,
  options: DeleteOptions,
  context: TreeContext,
): Promise<Change> {
  const { snapshot } = context;
  await checkNotRoot(path, snapshot, hasConditions(options) ? "notFile" : "rootReadOnly");
  const node = await lookUpNode(snapshot, path);
  if (node.kind === "missing") throw await notFoundError(snapshot, path);
  const parents = await resolveParents(snapshot, path);
  const plan = node.kind === "file" ? deleteFile : deleteDirectory;
  const { deleted, guards, ...change } = await plan(node, options, parents, context);
  const parentPlan = await preserveParent(path, deleted, parents, snapshot);
  return {
    ...change,
    guards: [...node.guards, ...guards, ...parentPlan.guards],
    writes: deleted.map(toDeleteOp),
    parentMarker: parentPlan.parentMarker,
  };
}

async function deleteFile(
  { path, kv }: FoundNode,
  options: DeleteOptions,
  parents: Parents,
  context: TreeContext,
): Promise<Deletion> {
  checkConditions(kv, options, context.snapshot.revision);
  return {
    action: hasConditions(options) ? "compareAndDelete" : "delete",
    guards: [unchangedGuard(kv)],
    previousLease: kv.lease,
    deleted: [keySpan(bytesToKey(kv.key))],
    node: (revision) => ({
      key: toText(path),
      ...toIndexFields(revisionsAfterWrite(revision, kv)),
    }),
    ...(await buildPrevNode(path, kv, parents.lease, context)),
  };
}

async function deleteDirectory(
  { path, kv }: FoundNode,
  options: DeleteOptions,
  parents: Parents,
  { snapshot, ttls }: TreeContext,
): Promise<Deletion> {
  const fail = (kind: "notFile" | "dirNotEmpty"): never => {
    throw new TreeError(kind, toText(path), snapshot.revision);
  };
  if (hasConditions(options) || !(options.dir || options.recursive)) fail("notFile");
  const guards: Compare[] = [];
  const deleted: Span[] = [];
  const prefixes = await readablePrefixes(snapshot, path);
  for (const prefix of prefixes) {
    const span = prefixSpan(prefix);
    deleted.push(span);
    if (options.recursive) continue;
    const content = keyRange(keyToBytes(`${prefix}\0`), keyToBytes(span.end));
    if ((await snapshot.read(content, 1))?.kvs.length !== 0) fail("dirNotEmpty");
    guards.push(keyMissing(content));
  }
  const ttlFields = isMarkerOf(path, kv) ? await ttls.getTtlFields(kv.lease, parents.lease) : {};
  return {
    action: "delete",
    guards,
    previousLease: isMarkerOf(path, kv) ? kv.lease : 0n,
    deleted,
    node: (revision) => directoryNode(path, revisionsAfterWrite(revision, kv), {}),
    prevNode: () => directoryNode(path, kv, ttlFields),
  };
}

/** The half-open key range [`start`, `end`). */
interface Span {
  readonly start: string;
  readonly end: string;
}

function keySpan(key: string): Span {
  return { start: key, end: `${key}\0` };
}

/** `prefix` must end with a slash. */
function prefixSpan(prefix: string): Span {
  return { start: prefix, end: `${prefix.slice(0, -1)}0` };
}

function toDeleteOp({ start, end }: Span): RequestOp {
  const key = keyToBytes(start);
  return deleteOp(end === `${start}\0` ? key : keyRange(key, keyToBytes(end)));
}

/**
 * Returns the guards and writes that keep the parent directory in existence when `deleted` is removed. A directory
 * outlives its last child, so deleting that child must write a directory marker.
 */
async function preserveParent(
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
  for (let start = key; ;) {
    const kv = (await snapshot.read({ key: start, rangeEnd }, 1))?.kvs[0];
    if (kv === undefined) return undefined;
    const found = bytesToKey(kv.key);
    const span = deleted.find(({ start: from, end }) => found >= from && found < end);
    if (span === undefined) return kv;
    start = keyToBytes(span.end);
  }
}
