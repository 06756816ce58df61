/** `snapshot save --data-dir`: reads a stopped member, for example one whose history differs from the cluster's. */
import { dirname, join, resolve } from "node:path";
import { type SnapshotProvenance, provenanceWarnings } from "@kvorum/proto";
import type { StoppedMemberState } from "@kvorum/server/offline";
import type { CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import type { Io } from "../../io/io.ts";
import { logWarning } from "../../io/log.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { isObjectUrl } from "../../input/object-url.ts";
import { withOffline } from "../../offline.ts";
import { printResult } from "../shared/print-result.ts";
import { SnapshotWriter } from "../shared/snapshot/snapshot-writer.ts";
import { protectNewer } from "./protect-newer.ts";
import type { SaveTarget } from "./save-target.ts";

export function checkDataDirFlags(flags: FlagValues, path: string): void {
  if (flags.string("data-dir") === "") throw badArguments("--wal-dir requires --data-dir");
  if (isObjectUrl(path)) throw badArguments("--data-dir saves to a file or to stdout, not to S3");
  if ((flags.changed("require-quorum") && flags.bool("require-quorum")) || flags.changed("keep")) {
    throw badArguments("--require-quorum and --keep need a quorum, so they exclude --data-dir");
  }
}

async function writeState(
  io: Io,
  state: StoppedMemberState,
  target: SaveTarget,
  provenance: SnapshotProvenance,
): Promise<void> {
  const { chunks, totalBytes } = await state.snapshot(0);
  const destination = await target.open(provenance, totalBytes);
  try {
    const writer = new SnapshotWriter(destination, provenance);
    for await (const chunk of chunks) await writer.write(Buffer.from(chunk), totalBytes);
    await writer.finish();
    if (!target.stream) await protectNewer(io, target.pathOf(provenance), provenance);
    await destination.commit();
  } finally {
    await destination.close();
  }
}

export async function saveDataDirectory(
  context: CommandContext,
  target: SaveTarget,
  path: string,
): Promise<void> {
  const { flags, io } = context;
  const dataDir = resolve(flags.string("data-dir"));
  const walDir = resolve(flags.string("wal-dir") || join(dataDir, "member", "wal"));
  const skipsCorrupt = flags.bool("skip-corrupt");
  const provenance = await withWorkDirectory([dirname(path)], async (workDirectory) => {
    await using state = await withOffline((offline) =>
      offline.loadDataDirectory({ dataDir, walDir }, workDirectory, skipsCorrupt),
    );
    const record = { ...state.provenance, ...(flags.bool("compress") && { isCompressed: true }) };
    await writeState(io, state, target, record);
    for (const loss of state.losses) {
      logWarning(
        io,
        `${loss}; the rest is complete up to revision ${record.revision}, and any later writes are missing`,
      );
    }
    return record;
  });
  for (const warning of provenanceWarnings(provenance)) logWarning(io, warning);
  if (target.stream?.isStdout === true) return;
  const [file, { revision }] = [target.pathOf(provenance), provenance];
  const text = `Snapshot of revision ${revision} saved at ${file}`;
  await printResult(context, text, { file, revision });
}
