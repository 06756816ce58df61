/** Chooses and reports the revision of `backup restore --data-dir` and `--output`. */
import { chooseRestoreRevision, provisionalRestoreRevision } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { logWarning } from "../../io/log.ts";
import { type DataDirTarget, memberNames, readBump } from "../shared/restore/restore-options.ts";
import type { ResultFields } from "../shared/result-listing.ts";
import type { PlannedSource } from "./planned-source.ts";

export interface NewRevision {
  /** 0 keeps the restored revision. */
  readonly newRevision: number;
  /** If true, `newRevision` is a lower bound, and the members agree on the revision when they start. */
  readonly autoBump: boolean;
}

export function chooseNewRevision(
  { flags, io }: Pick<CommandContext, "flags" | "io">,
  { revisionMin, highestRevision }: PlannedSource["plan"],
  target?: DataDirTarget,
): NewRevision {
  const bump = readBump(flags);
  if (bump !== undefined) return { newRevision: bump && highestRevision + bump, autoBump: false };
  if (target !== undefined && memberNames(target).length > 1) {
    return {
      newRevision: provisionalRestoreRevision(revisionMin, highestRevision),
      autoBump: true,
    };
  }
  const warn = (message: string): void => logWarning(io, message);
  return { newRevision: chooseRestoreRevision(highestRevision, Date.now(), warn), autoBump: false };
}

export function formatNewRevision({ newRevision, autoBump }: NewRevision): string {
  if (newRevision === 0) {
    return "Without a revision bump, clients that saw a later revision must be restarted.";
  }
  const text = `New revision: ${newRevision}, marked compacted so that watchers list again.`;
  return autoBump ? `${text} The members raise it above earlier restores when they start.` : text;
}

export function newRevisionFields({ newRevision, autoBump }: NewRevision): ResultFields {
  return { newRevision: newRevision || null, ...(autoBump && { autoBump }) };
}
