import { compare } from "@kvorum/client";
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyRange,
  RequestOp,
} from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { commonPrefix, formatUndoHint } from "../../bulk/undo-hint.ts";
import { commandError } from "../../ctl-error.ts";
import type { Io } from "../../io/io.ts";
import { isOpenEnded } from "../../input/key-range.ts";
import { confirmDeletion, isInteractive, CONFIRM_THRESHOLD } from "../../io/confirm.ts";
import { readPages, PinnedReader, type Store } from "../../keyspace/pages.ts";
import type { Session } from "../../session/session.ts";
import type { Plan } from "../../bulk/plan.ts";

export async function planDeletion(
  plan: Plan,
  store: Store,
  { key, rangeEnd }: KeyRange,
): Promise<void> {
  for await (const { kvs } of readPages(
    store,
    { key, rangeEnd },
    { keysOnly: !plan.keepsPrevious },
  )) {
    for (const { key, modRevision, value } of kvs) {
      await plan.add({ action: "delete", key, modRevision, previous: value });
    }
  }
}

/** The deletion is the only change of its revision, so a prefix that covers more than the range restores nothing else. */
export function formatUndo(
  { key, rangeEnd }: KeyRange,
  prefix: string | undefined,
  revision: number,
): string[] {
  const covering = prefix ?? (isOpenEnded(rangeEnd) ? "" : commonPrefix(key, rangeEnd));
  const previousRevision = revision - 1;
  const command = kvorumctl("undo", [covering], {
    prefix: true,
    to: previousRevision,
    until: revision,
  });
  return formatUndoHint(
    { previousRevision, undoCommand: String(command) },
    { isUncertain: false, revision, transactions: 1 },
  );
}

/** Prompts before deleting many keys. The deletion fails if keys are created in the range after they were counted. */
export async function deleteIfConfirmed(
  io: Io,
  store: Session,
  request: DeleteRangeRequest,
): Promise<DeleteRangeResponse> {
  const { client, call } = store;
  const { key, rangeEnd } = request;
  const reader = new PinnedReader(store);
  const count = isInteractive(io) ? await reader.count({ key, rangeEnd }) : 0;
  if (count <= CONFIRM_THRESHOLD) return call((options) => client.kv.deleteRange(request, options));
  await store.checkWritable();
  await confirmDeletion(io, count);
  const noNewKeys = { ...compare(key, "createRevision", "<", reader.revision + 1), rangeEnd };
  const txn = {
    compare: [noNewKeys],
    success: [RequestOp.create({ requestDeleteRange: request })],
  };
  const { header, responses } = await call((options) => client.kv.txn(txn, options));
  const deletion = responses[0]?.responseDeleteRange;
  if (deletion !== undefined) return { ...deletion, header };
  const text =
    "keys were created in the range after the prompt; nothing was deleted; run the command again, or pass --yes";
  throw commandError(text);
}
