/** Recovers a cluster from the data directories of stopped members. */
import type { RecoverableData, Rescue, Survivor } from "@kvorum/server/offline";
import type { CommandContext } from "../../../command.ts";
import { CtlError } from "../../../ctl-error.ts";
import { plain } from "../../../diagnosis/findings-text.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { hasPerson, isAgreed } from "../../../host/confirm.ts";
import { withOffline } from "../../../offline.ts";
import { hexId } from "../../../printers/rows.ts";
import { choosePrinter } from "../../../session/choose-printer.ts";
import { tlsOptions } from "../../../connection/client-options.ts";
import { type LeftMember, remainsReport } from "./report.ts";
import { nextLines, verdictLines } from "./verdict.ts";

const nameOf = ({ name, id }: Survivor["own"]): string => name || hexId(id);

function leftMember({ own, last, dataDir, ...rest }: Survivor): LeftMember {
  const { appliedIndex, revision, writtenMs } = rest;
  return {
    name: nameOf(own),
    term: last.term,
    lastIndex: last.index,
    appliedIndex,
    revision,
    writtenMs,
    dataDir,
  };
}

/** Reports whether an earlier recovery has already completed. */
function isDone({ survivors: [newest, ...others] }: RecoverableData): boolean {
  const isAlone = newest.members.length === 1 && newest.leftBehind === undefined;
  return isAlone && others.every(({ leftBehind }) => leftBehind !== undefined);
}

function verdict({
  survivors: [newest],
  lost,
  mayLackWrites,
  isQuorum,
}: RecoverableData): readonly string[] {
  const name = nameOf(newest.own);
  if (newest.members.length === 1) return [`${plain(name)} is already a single-member cluster.`];
  const { revision } = newest;
  const lines = verdictLines({
    newest: { name, revision },
    lost: lost.map(nameOf).sort(),
    mayLackWrites,
  });
  const advice =
    "These members form a quorum: if all of them can be restarted, no recovery is needed.";
  return isQuorum ? [...lines, advice] : lines;
}

function remarks(remains: RecoverableData): readonly string[] {
  const { own, leftBehind } = remains.survivors[0];
  const lines = [...verdict(remains)];
  if (leftBehind !== undefined) {
    const since = "Writes made since then are missing.";
    lines.push(
      `An earlier recovery excluded ${plain(nameOf(own))}: ${plain(leftBehind)}. ${since}`,
    );
  }
  for (const { dataDir, reason } of remains.damaged) {
    lines.push(`${plain(dataDir)} is corrupt and is left untouched: ${plain(reason)}`);
  }
  return lines;
}

function nextSteps(remains: RecoverableData): readonly string[] {
  const { own, dataDir } = remains.survivors[0];
  return nextLines({ name: nameOf(own), dataDir, clientUrls: own.clientURLs });
}

async function agree({ flags, host }: CommandContext, remains: RecoverableData): Promise<void> {
  if (flags.bool("yes")) return;
  if (!hasPerson(host)) {
    throw new CtlError(
      ExitCode.badArgs,
      "nothing was changed: pass --yes to continue without a prompt",
    );
  }
  const name = plain(nameOf(remains.survivors[0].own));
  if (await isAgreed(host, `Continue with ${name} as the only member? All others must rejoin.`))
    return;
  throw new CtlError(ExitCode.interrupted, "nothing was changed");
}

export interface Places {
  readonly directories: readonly string[];
  /** The WAL directory, if a single data directory is given. If empty, the WAL is inside the data directory. */
  readonly walDir: string;
}

export async function rescueDirectories(
  context: CommandContext,
  { directories, walDir }: Places,
): Promise<undefined> {
  const { flags, path, print } = context;
  const isForPeople = (await choosePrinter(path, flags)).format === "simple";
  const places = directories.map((dataDir) => ({
    dataDir,
    walDir: walDir || `${dataDir}/member/wal`,
  }));
  const tls = await tlsOptions(flags);
  const { remains, execute }: Rescue = await withOffline((offline) =>
    offline.openRescue(places, tls),
  );
  const isDryRun = flags.bool("dry-run");
  const show = (rescued: boolean): Promise<void> =>
    print(
      remainsReport(
        {
          left: remains.survivors.map(leftMember),
          lost: remains.lost.map(nameOf).sort(),
          remarks: remarks(remains),
          facts: { mayLackWrites: remains.mayLackWrites, damaged: remains.damaged, rescued },
        },
        Date.now(),
      ),
    );
  if (isForPeople || isDryRun) await show(false);
  if (isDryRun) return undefined;
  if (!isDone(remains)) {
    await agree(context, remains);
    await withOffline(() => execute());
  }
  if (!isForPeople) await show(true);
  else
    await print({
      kind: "listing",
      lines: () => ["", ...nextSteps(remains)],
      json: () => undefined,
    });
  return undefined;
}
