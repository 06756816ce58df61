/**
 * Puts the key of a new member. Each member has a session of its own, so a key with its lease tells that an attempt
 * whose answer was lost did succeed. The transactions may therefore be repeated.
 */
import { compare, getOp, keyMissing, type KeyValue, putOp, type TxnResponse } from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import type { WriteOptions } from "../../transport/options.ts";
import { waitForDelete } from "../wait.ts";
import { memberKey, sequentialName } from "./group-keys.ts";

export interface JoinRequest {
  readonly prefix: Uint8Array;
  readonly name: string;
  readonly value: Uint8Array;
  readonly lease: bigint;
}

/** The new key. */
export interface Joined {
  /** With its number, if it has one. */
  readonly name: string;
  readonly createRevision: number;
}

/** Takes the name, as soon as no other session has it. */
export async function joinGroup(
  client: KeyspaceClient,
  entry: JoinRequest,
  scope: CallScope,
): Promise<Joined> {
  const key = memberKey(entry.prefix, entry.name);
  const request = {
    compare: [keyMissing(key)],
    success: [putOp(key, entry.value, { lease: entry.lease })],
    failure: [getOp(key)],
  };
  for (;;) {
    scope.throwIfDone();
    const response = await client.kv.txn(request, repeatable(scope));
    const [member] = found(response);
    const createRevision = joinedAt(response, member, entry.lease);
    if (createRevision !== undefined) return { name: entry.name, createRevision };
    const revision = response.header?.revision ?? 0;
    if (member !== undefined) await waitForDelete(client, member, revision, scope);
  }
}

/** Takes the name with the group's next number behind it. */
export async function joinSequential(
  client: KeyspaceClient,
  { prefix, name, value, lease }: JoinRequest,
  scope: CallScope,
): Promise<Joined> {
  let last = (await client.kv.get(prefix, scope.callOptions()))?.version ?? 0;
  for (;;) {
    const numbered = sequentialName(name, last + 1);
    const key = memberKey(prefix, numbered);
    const request = {
      compare: [compare(prefix, "version", "=", last), keyMissing(key)],
      success: [putOp(prefix, ""), putOp(key, value, { lease })],
      failure: [getOp(prefix), getOp(key)],
    };
    const response = await client.kv.txn(request, repeatable(scope));
    const [counter, member] = found(response);
    const createRevision = joinedAt(response, member, lease);
    if (createRevision !== undefined) return { name: numbered, createRevision };
    const count = counter?.version ?? 0;
    // The number is taken, although nobody has counted it: the counter was deleted. One more version passes it over.
    if (count === last) await client.kv.put({ key: prefix }, repeatable(scope));
    last = count === last ? last + 1 : count;
  }
}

/** When the session put its key: with this request or one before it. Undefined if it has not. */
function joinedAt(
  { succeeded, header }: TxnResponse,
  member: KeyValue | undefined,
  lease: bigint,
): number | undefined {
  if (succeeded) return header?.revision ?? 0;
  return member?.lease === lease ? member.createRevision : undefined;
}

/** The keys that the failure branch has read. */
function found({ responses }: TxnResponse): (KeyValue | undefined)[] {
  return responses.map(({ responseRange }) => responseRange?.kvs[0]);
}

function repeatable(scope: CallScope): WriteOptions {
  return { ...scope.callOptions(), retry: "repeatable" };
}
