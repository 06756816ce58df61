/**
 * Creates the key of a new group member. Each member has its own session, so a key with that session's lease
 * proves that an attempt with a lost response succeeded. The transactions are therefore idempotent.
 */
import {
  compare,
  getOp,
  keyMissing,
  type KeyValue,
  putOp,
  type ResponseHeader,
  type TxnResponse,
} from "@kvorum/proto";
import type { KeyspaceClient } from "../../rpc/keyspace-client.ts";
import type { CallScope } from "../../transport/call-scope.ts";
import { repeatableOptions } from "../../rpc/retry.ts";
import { ONLY_DELETES, waitUntil } from "../wait.ts";
import { memberKey, sequentialName } from "./group-keys.ts";

export interface JoinRequest {
  readonly prefix: Uint8Array;
  readonly name: string;
  readonly value: Uint8Array;
  readonly lease: bigint;
}

export interface JoinResult {
  /** Includes the sequence number, if there is one. */
  readonly name: string;
  readonly createRevision: number;
  readonly header: ResponseHeader | undefined;
}

/** Claims the name, waiting while another session holds it. */
export function joinGroup(
  client: KeyspaceClient,
  joinRequest: JoinRequest,
  scope: CallScope,
): Promise<JoinResult> {
  const key = memberKey(joinRequest.prefix, joinRequest.name);
  const request = {
    compare: [keyMissing(key)],
    success: [putOp(key, joinRequest.value, { lease: joinRequest.lease })],
    failure: [getOp(key)],
  };
  return waitUntil(client, scope, async (options) => {
    const response = await client.kv.txn(request, options);
    const { header } = response;
    const createRevision = getJoinRevision(
      response,
      getReadResults(response)[0],
      joinRequest.lease,
    );
    if (createRevision === undefined) return { after: header, watches: [{ key, ...ONLY_DELETES }] };
    return { result: { name: joinRequest.name, createRevision, header } };
  });
}

/** Claims the name with the group's next sequence number appended. */
export async function joinSequential(
  client: KeyspaceClient,
  { prefix, name, value, lease }: JoinRequest,
  scope: CallScope,
): Promise<JoinResult> {
  let lastNumber = (await client.kv.get(prefix, scope.callOptions()))?.version ?? 0;
  for (;;) {
    const numbered = sequentialName(name, lastNumber + 1);
    const key = memberKey(prefix, numbered);
    const request = {
      compare: [compare(prefix, "version", "=", lastNumber), keyMissing(key)],
      success: [putOp(prefix, ""), putOp(key, value, { lease })],
      failure: [getOp(prefix), getOp(key)],
    };
    const response = await client.kv.txn(request, repeatableOptions(scope));
    const [counter, member] = getReadResults(response);
    const createRevision = getJoinRevision(response, member, lease);
    if (createRevision !== undefined)
      return { name: numbered, createRevision, header: response.header };
    const count = counter?.version ?? 0;
    // The number is in use but the counter has not reached it, so the counter was deleted. Increment it to skip
    // the number.
    if (count === lastNumber) await client.kv.put({ key: prefix }, repeatableOptions(scope));
    lastNumber = count === lastNumber ? lastNumber + 1 : count;
  }
}

/** Returns the revision at which this or an earlier attempt created the key, or undefined if none did. */
function getJoinRevision(
  { succeeded, header }: TxnResponse,
  member: KeyValue | undefined,
  lease: bigint,
): number | undefined {
  if (succeeded) return header?.revision ?? 0;
  return member?.lease === lease ? member.createRevision : undefined;
}

/** Returns the keys that the transaction's failure branch read. */
function getReadResults({ responses }: TxnResponse): (KeyValue | undefined)[] {
  return responses.map(({ responseRange }) => responseRange?.kvs[0]);
}
