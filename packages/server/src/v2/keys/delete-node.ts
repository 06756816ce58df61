/** Plans the deletion of a node: `delete` or `compareAndDelete`. */
import { type Compare, keyMissing, type KeyRange, keyRange } from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../lib/bytes.ts";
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
import { toDeleteOp, preserveParent, type Span, prefixSpan, keySpan } from "./preserve-parent.ts";
import { notFoundError, type Parents, resolveParents } from "./parents.ts";
import { rangeUnder, toText } from "./paths.ts";
import type { Snapshot } from "./snapshot.ts";
import {
  type FoundNode,
  isMarkerOf,
  unchangedGuard,
  lookUpNode,
  readablePrefixes,
  checkNotRoot,
} from "./stored-node.ts";

interface Deletion extends Omit<Change, "writes"> {
  readonly deleted: readonly Span[];
}

/**
 * A directory with more keys than this is deleted by a separate DeleteRange, which spans many event-loop iterations.
 */
const KEYS_MAX = 2000;

export async function deleteNode(
  path: string,
  options: DeleteOptions,
  context: TreeContext,
): Promise<Change> {
  const { snapshot } = context;
  await checkNotRoot(path, snapshot, hasConditions(options) ? 102 : 107);
  const node = await lookUpNode(snapshot, path);
  if (node.kind === "missing") throw await notFoundError(snapshot, path);
  const parents = await resolveParents(snapshot, path);
  const plan = node.kind === "file" ? deleteFile : deleteDirectory;
  const { deleted, guards, ...change } = await plan(node, options, parents, context);
  const parentPlan = await preserveParent(path, deleted, parents, snapshot);
  return {
    ...change,
    guards: [...node.guards, ...guards, ...parentPlan.guards],
    writes: change.bulkDeletes === undefined ? deleted.map(toDeleteOp) : [],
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
  const fail = (code: 102 | 108): never => {
    throw new TreeError(code, toText(path), snapshot.revision);
  };
  if (hasConditions(options) || !(options.dir || options.recursive)) fail(102);
  const guards: Compare[] = [];
  const deleted: Span[] = [];
  const prefixes = await readablePrefixes(snapshot, path);
  for (const prefix of prefixes) {
    const span = prefixSpan(prefix);
    deleted.push(span);
    if (options.recursive) continue;
    const content = keyRange(keyToBytes(`${prefix}\0`), keyToBytes(span.end));
    if ((await snapshot.read(content, 1))?.kvs.length !== 0) fail(108);
    guards.push(keyMissing(content));
  }
  const ttlFields = isMarkerOf(path, kv) ? await ttls.getTtlFields(kv.lease, parents.lease) : {};
  return {
    action: "delete",
    guards,
    previousLease: isMarkerOf(path, kv) ? kv.lease : 0n,
    deleted,
    ...(await planBulkDeletes(prefixes, snapshot)),
    node: (revision) => directoryNode(path, revisionsAfterWrite(revision, kv), {}),
    prevNode: () => directoryNode(path, kv, ttlFields),
  };
}

/** Returns the ranges to delete separately if the directory has too many keys for a transaction. */
async function planBulkDeletes(
  prefixes: readonly string[],
  snapshot: Snapshot,
): Promise<Pick<Change, "bulkDeletes">> {
  const bulkDeletes: KeyRange[] = [];
  let total = 0;
  for (const keys of prefixes.map(rangeUnder)) {
    const { count } = (await snapshot.read(keys, 1))!;
    total += count;
    if (count > 0) bulkDeletes.push(keys);
  }
  return total > KEYS_MAX ? { bulkDeletes } : {};
}
