/** Names the object of a write for its error. Errors get logged, so values and passwords are left out. */
import type { TxnRequest } from "@kvorum/proto";
import type { WriteTarget } from "../diagnostics/errors.ts";

interface Fields extends Partial<TxnRequest>, Omit<WriteTarget, "id"> {
  readonly user?: string;
  readonly role?: string;
  readonly ID?: bigint;
}

export function findTarget(request: Fields): WriteTarget | undefined {
  const { key, rangeEnd, ID, revision, success = [], failure = [] } = request;
  const name = request.name ?? request.user ?? request.role;
  if (typeof name === "string") return { name };
  if (key !== undefined) return rangeEnd?.length ? { key, rangeEnd } : { key };
  if (ID !== undefined) return { id: ID };
  if (revision !== undefined) return { revision };
  for (const op of [...success, ...failure]) {
    const target = findTarget(op.requestPut ?? op.requestDeleteRange ?? op.requestTxn ?? {});
    if (target !== undefined) return target;
  }
  return undefined;
}
