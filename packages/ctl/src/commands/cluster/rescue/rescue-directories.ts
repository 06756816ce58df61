/** Recovers a cluster from the data directories of stopped members. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { RecoverableData, Rescue, Survivor } from "@kvorum/server/offline";
import type { CommandContext } from "../../../command.ts";
import { CtlError } from "../../../ctl-error.ts";
import { sanitize } from "../../../diagnosis/format-findings.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { promptYesNo, requireInteractive } from "../../../io/confirm.ts";
import { withOffline } from "../../../offline.ts";
import { hexId } from "../../../printers/table-data.ts";
import { choosePrinter } from "../../../session/choose-printer.ts";
import { tlsOptions } from "../../../connection/client-options.ts";
import { type SurvivingMember, rescueReport } from "./report.ts";
import { formatNextSteps, formatSummary } from "./summary.ts";

const displayName = ({ name, id }: Survivor["self"]): string => name || hexId(id);

function toSurvivingMember({ self, lastEntry, dataDir, ...rest }: Survivor): SurvivingMember {
  const { appliedIndex, revision, writtenMs } = rest;
  return {
    name: displayName(self),
    term: lastEntry.term,
    lastIndex: lastEntry.index,
    appliedIndex,
    revision,
    writtenMs,
    dataDir,
  };
}

/** Reports whether an earlier recovery has already completed. */
function isAlreadyRecovered({ survivors: [newest, ...others] }: RecoverableData): boolean {
  const isSingleMember = newest.members.length === 1 && newest.fenceReason === undefined;
  return isSingleMember && others.every(({ fenceReason }) => fenceReason !== undefined);
}

function summarize({
  survivors: [newest],
  lost,
  mayLackWrites,
  hasQuorum,
}: RecoverableData): readonly string[] {
  const name = displayName(newest.self);
  if (newest.members.length === 1) return [`${sanitize(name)} is a cluster of its own already.`];
  const { revision } = newest;
  const lines = formatSummary({
    newest: { name, revision },
    lost: lost.map(displayName).sort(),
    mayLackWrites,
  });
  const advice =
    "These members form a quorum: if all of them can be restarted, no recovery is needed.";
  return hasQuorum ? [...lines, advice] : lines;
}

function remarks(recoverable: RecoverableData): readonly string[] {
  const { self, fenceReason } = recoverable.survivors[0];
  const lines = [...summarize(recoverable)];
  if (fenceReason !== undefined) {
    const warning = "Writes made since then are missing.";
    lines.push(
      `An earlier recovery excluded ${sanitize(displayName(self))}: ${sanitize(fenceReason)}. ${warning}`,
    );
  }
  for (const { dataDir, reason } of recoverable.damaged) {
    lines.push(`${sanitize(dataDir)} is corrupt and is left untouched: ${sanitize(reason)}`);
  }
  return lines;
}

function nextSteps(recoverable: RecoverableData): readonly string[] {
  const { self, dataDir } = recoverable.survivors[0];
  const hasFile = (flag: string): boolean => existsSync(join(dataDir, "joined", `${flag}.pem`));
  const needsSigner = hasFile("peer-cert-file") && !hasFile("authority-key-file");
  return formatNextSteps({
    name: displayName(self),
    dataDir,
    clientUrls: self.clientURLs,
    needsSigner,
  });
}

async function confirmRecovery(
  { flags, io }: CommandContext,
  recoverable: RecoverableData,
): Promise<void> {
  if (flags.bool("yes")) return;
  requireInteractive(io);
  const name = sanitize(displayName(recoverable.survivors[0].self));
  if (await promptYesNo(io, `Continue with ${name} as the only member? All others must rejoin.`)) {
    return;
  }
  throw new CtlError(ExitCode.interrupted, "nothing was changed");
}

export interface RescuePaths {
  readonly directories: readonly string[];
  /** The WAL directory, if a single data directory is given. If empty, the WAL is inside the data directory. */
  readonly walDir: string;
}

export async function rescueDirectories(
  context: CommandContext,
  { directories, walDir }: RescuePaths,
): Promise<undefined> {
  const { flags, path, print } = context;
  const isText = (await choosePrinter(path, flags)).format === "simple";
  const paths = directories.map((dataDir) => ({
    dataDir,
    walDir: walDir || `${dataDir}/member/wal`,
  }));
  const tls = await tlsOptions(flags);
  const { recoverable, execute }: Rescue = await withOffline((offline) =>
    offline.openRescue(paths, tls),
  );
  const isDryRun = flags.bool("dry-run");
  const printReport = (rescued: boolean): Promise<void> =>
    print(
      rescueReport(
        {
          survivors: recoverable.survivors.map(toSurvivingMember),
          lost: recoverable.lost.map(displayName).sort(),
          remarks: remarks(recoverable),
          details: {
            mayLackWrites: recoverable.mayLackWrites,
            damaged: recoverable.damaged,
            rescued,
          },
        },
        Date.now(),
      ),
    );
  if (isText || isDryRun) await printReport(false);
  if (isDryRun) return undefined;
  if (!isAlreadyRecovered(recoverable)) {
    await confirmRecovery(context, recoverable);
    await withOffline(() => execute());
  }
  if (!isText) await printReport(true);
  else
    await print({
      kind: "listing",
      lines: () => ["", ...nextSteps(recoverable)],
      json: () => undefined,
    });
  return undefined;
}
