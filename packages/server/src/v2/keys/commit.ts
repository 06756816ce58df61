/** Commits a planned change and builds its response. */
import {
  type DeleteRangeResponse,
  type RequestOp,
  toDeleteRangeRequest,
  TxnRequest,
  type TxnResponse,
} from "@kvorum/proto";
import type { AsyncResult } from "../../lib/reply.ts";
import type { MemberInterface } from "../../member/interfaces.ts";
import type { TreeResult } from "../tree.ts";
import type { Change } from "./change.ts";
import { ignorePermissionDenied } from "./member-errors.ts";

export type WriteBackend = Pick<MemberInterface, "txn" | "deleteRange">;

/** Returns undefined if a concurrent write invalidated the change. */
export async function commit(
  member: WriteBackend,
  change: Change,
): Promise<TreeResult | undefined> {
  const { action, node, prevNode, bulkDeletes = [] } = change;
  const { succeeded, header, responses } = await submitTxn(member, change);
  if (!succeeded) return undefined;
  let index = header!.revision;
  if (bulkDeletes.length > 0) {
    const deletions: DeleteRangeResponse[] = [];
    for (const keys of bulkDeletes) {
      deletions.push(await member.deleteRange(toDeleteRangeRequest(keys)));
    }
    const last = deletions.findLast(({ deleted }) => deleted > 0);
    if (last === undefined) return undefined;
    index = last.header!.revision;
  }
  const replaced = responses.find(({ responsePut }) => responsePut?.prevKv)?.responsePut?.prevKv;
  const before = prevNode && { prevNode: prevNode(replaced) };
  return { action, node: node(index, replaced), ...before, index };
}

async function submitTxn(
  member: WriteBackend,
  { guards, writes, parentMarker = [] }: Change,
): Promise<TxnResponse> {
  const submit = (ops: readonly RequestOp[]): AsyncResult<TxnResponse> =>
    member.txn(TxnRequest.create({ compare: [...guards], success: [...ops] }));
  const submitWithMarker =
    parentMarker.length === 0 ? undefined : () => submit([...parentMarker, ...writes]);
  return (
    (submitWithMarker && (await ignorePermissionDenied(submitWithMarker))) ?? (await submit(writes))
  );
}
