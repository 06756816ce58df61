/** Plans the deletion of a node: `delete` or `compareAndDelete`. */
import { type Compare, keyMissing, type KeyRange, keyRange } from "@kvorum/proto";
import { bytesToKey, keyToBytes } from "../../lib/bytes.ts";
import { TreeError } from "../tree-error.ts";
import type { DeleteOptions } from "../tree.ts";
import {
  type Change,
  changedAt,
  directoryNode,
  indexes,
  type Request,
  textBefore,
} from "./change.ts";
import { checkConditions, hasConditions } from "./conditions.ts";
import { deletionOf, keepParent, type Span, spanBelow, spanOf } from "./last-node.ts";
import { absence, type Parents, parentsOf } from "./parents.ts";
import { keysBelow, toText } from "./paths.ts";
import type { Snapshot } from "./snapshot.ts";
import {
  type FoundNode,
  isMarkerOf,
  isUnchanged,
  lookAt,
  readablePrefixes,
  refuseRoot,
} from "./stored-node.ts";

interface Deletion extends Omit<Change, "writes"> {
  readonly deleted: readonly Span[];
}

/** A directory with more keys is deleted by a separate DeleteRange, which spans many event-loop iterations. */
const KEYS_MAX = 2000;

export async function deleteNode(
  path: string,
  options: DeleteOptions,
  request: Request,
): Promise<Change> {
  const { snapshot } = request;
  await refuseRoot(path, snapshot, hasConditions(options) ? 102 : 107);
  const node = await lookAt(snapshot, path);
  if (node.kind === "missing") throw await absence(snapshot, path);
  const parents = await parentsOf(snapshot, path);
  const decide = node.kind === "text" ? deleteText : deleteDirectory;
  const { deleted, guards, ...answer } = await decide(node, options, parents, request);
  const rest = await keepParent(path, deleted, parents, snapshot);
  return {
    ...answer,
    guards: [...node.guards, ...guards, ...rest.guards],
    writes: answer.sweeps === undefined ? deleted.map(deletionOf) : [],
    keep: rest.keep,
  };
}

async function deleteText(
  { path, kv }: FoundNode,
  options: DeleteOptions,
  parents: Parents,
  request: Request,
): Promise<Deletion> {
  checkConditions(kv, options, request.snapshot.revision);
  return {
    action: hasConditions(options) ? "compareAndDelete" : "delete",
    guards: [isUnchanged(kv)],
    leaves: kv.lease,
    deleted: [spanOf(bytesToKey(kv.key))],
    node: (revision) => ({ key: toText(path), ...indexes(changedAt(revision, kv)) }),
    ...(await textBefore(path, kv, parents.lease, request)),
  };
}

async function deleteDirectory(
  { path, kv }: FoundNode,
  options: DeleteOptions,
  parents: Parents,
  { snapshot, lifetimes }: Request,
): Promise<Deletion> {
  const refuse = (code: 102 | 108): never => {
    throw new TreeError(code, toText(path), snapshot.revision);
  };
  if (hasConditions(options) || !(options.dir || options.recursive)) refuse(102);
  const guards: Compare[] = [];
  const deleted: Span[] = [];
  const prefixes = await readablePrefixes(snapshot, path);
  for (const prefix of prefixes) {
    const span = spanBelow(prefix);
    deleted.push(span);
    if (options.recursive) continue;
    const content = keyRange(keyToBytes(`${prefix}\0`), keyToBytes(span.end));
    if ((await snapshot.read(content, 1))?.kvs.length !== 0) refuse(108);
    guards.push(keyMissing(content));
  }
  const lifetime = isMarkerOf(path, kv) ? await lifetimes.shown(kv.lease, parents.lease) : {};
  return {
    action: "delete",
    guards,
    leaves: isMarkerOf(path, kv) ? kv.lease : 0n,
    deleted,
    ...(await sweepsOf(prefixes, snapshot)),
    node: (revision) => directoryNode(path, changedAt(revision, kv), {}),
    prevNode: () => directoryNode(path, kv, lifetime),
  };
}

/** Returns the ranges to delete separately if the directory has too many keys for a transaction. */
async function sweepsOf(
  prefixes: readonly string[],
  snapshot: Snapshot,
): Promise<Pick<Change, "sweeps">> {
  const sweeps: KeyRange[] = [];
  let total = 0;
  for (const keys of prefixes.map(keysBelow)) {
    const { count } = (await snapshot.read(keys, 1))!;
    total += count;
    if (count > 0) sweeps.push(keys);
  }
  return total > KEYS_MAX ? { sweeps } : {};
}
