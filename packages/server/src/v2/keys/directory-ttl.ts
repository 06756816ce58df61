/**
 * Changes the TTL of a directory. Its contents expire with it, unless they have a shorter TTL. The directory's marker
 * and keys therefore move to the new lease together, so that they expire atomically.
 */
import {
  type Compare,
  compare,
  type KeyValue,
  putOp,
  type RequestOp,
  TxnRequest,
  txnOp,
} from "@kvorum/proto";
import { keyToBytes } from "../../lib/bytes.ts";
import { TreeError } from "../tree-error.ts";
import type { SetOptions } from "../tree.ts";
import { type Change, changedAt, directoryNode, type SetContext } from "./change.ts";
import type { Lifetimes } from "./lifetimes.ts";
import type { Parents } from "./parents.ts";
import { keysBelow, markerOf, prefixesOf, toText } from "./paths.ts";
import type { NodeLease } from "./request-lease.ts";
import { leaseId } from "./lease-id.ts";
import { type FoundNode, isMarkerOf, isUnchanged, readablePrefixes } from "./stored-node.ts";

/** Larger transactions are split into nested ones. */
const OPS_PER_TXN = 16;
/** Moving keys blocks the member, so their number is limited. */
const KEYS_MAX = 10_000;

export async function setDirectoryTtl(
  node: FoundNode,
  parents: Parents,
  { refresh }: Pick<SetOptions, "refresh">,
  request: SetContext,
): Promise<Change> {
  const { path, kv } = node;
  const previous = isMarkerOf(path, kv) ? kv.lease : parents.lease;
  const lifetime = await request.lifetimes.reported(previous, parents.lease);
  const next = leaseId(refresh ? "refresh" : "move", path, kv.modRevision);
  const lease = await request.lease.within(parents.lease, next, {
    id: previous,
    ownsKey: (key) => prefixesOf(path).some((prefix) => key.startsWith(prefix)),
  });
  const isSame = lease.id === previous;
  const moves = isSame
    ? { guards: [isUnchanged(kv)], writes: [] }
    : await moveKeys(path, previous, lease, request);
  const marker = putOp(keyToBytes(markerOf(path)), "", { lease: lease.id });
  const isSilent = isSame && refresh;
  return {
    action: "update",
    previousLease: isSame ? 0n : previous,
    guards: [...node.guards, ...parents.guards, ...moves.guards],
    writes: isSilent ? [] : grouped([marker, ...moves.writes]),
    node: (revision) =>
      directoryNode(path, isSilent ? kv : changedAt(revision, kv), lease.lifetime),
    prevNode: () => directoryNode(path, kv, lifetime),
  };
}

async function moveKeys(
  path: string,
  previous: bigint,
  lease: NodeLease,
  { snapshot, lifetimes }: SetContext,
): Promise<Pick<Change, "guards" | "writes">> {
  const guards: Compare[] = [];
  const keys: KeyValue[] = [];
  for (const prefix of await readablePrefixes(snapshot, path)) {
    const { count } = (await snapshot.read(keysBelow(prefix), 1))!;
    if (count > KEYS_MAX) {
      const cause = `ttl of ${toText(path)}, which has more than ${KEYS_MAX} keys`;
      throw new TreeError(209, cause, snapshot.revision);
    }
    guards.push(compare(keysBelow(prefix), "modRevision", "<", snapshot.revision + 1));
    for await (const kvs of snapshot.pages(prefix)) keys.push(...kvs);
  }
  const inside = keys.filter((kv) => !isMarkerOf(path, kv));
  const moved = await keysToMove(inside, previous, lease, lifetimes);
  const options = { ignoreValue: true, lease: lease.id };
  return { guards, writes: moved.map(({ key }) => putOp(key, "", options)) };
}

/** Returns the keys attached to the directory's previous lease, or to a lease that outlives the new one. */
async function keysToMove(
  keys: readonly KeyValue[],
  previous: bigint,
  lease: NodeLease,
  lifetimes: Lifetimes,
): Promise<readonly KeyValue[]> {
  const left = await lifetimes.secondsLeft(keys.map((kv) => kv.lease));
  const outlives = (kv: KeyValue): boolean => left.get(kv.lease)! > lease.seconds;
  return keys.filter((kv) => kv.lease !== lease.id && (kv.lease === previous || outlives(kv)));
}

/** Nests the operations in sub-transactions, so that no transaction has too many. */
function grouped(ops: readonly RequestOp[]): readonly RequestOp[] {
  if (ops.length <= OPS_PER_TXN) return ops;
  const groups: RequestOp[] = [];
  for (let at = 0; at < ops.length; at += OPS_PER_TXN) {
    groups.push(txnOp(TxnRequest.create({ success: ops.slice(at, at + OPS_PER_TXN) })));
  }
  return grouped(groups);
}
