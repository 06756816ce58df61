/** `snapshot restore --live`: restores all keys, or one prefix, from a snapshot file into the running cluster. */
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import type { CommandContext } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { type SnapshotArgument, withSnapshotFile } from "../../input/snapshot-input.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { withOffline } from "../../offline.ts";
import { formatKeyCount } from "../../printers/format-key.ts";
import type { Listing } from "../../report.ts";
import { DIGEST_BYTES, hasDigest } from "../shared/snapshot-digest.ts";
import {
  checkLiveRestore,
  liveReport,
  planLiveRestore,
  replaceContents,
} from "../shared/restore/replace-contents.ts";
import { warnAboutPurgedPrefix } from "../shared/restore/restore-effects.ts";
import type { Upload } from "../shared/restore/restore-steps.ts";
import { writeBackPrefix } from "../shared/restore/write-back-prefix.ts";
import { compareOrigin } from "./compare-origin.ts";
import { verifyFile } from "./file-progress.ts";

const READ_BYTES = 1024 * 1024;

/** Opens the file only when it is read, which a dry run never does. */
async function* readFile(file: string, bytes: number): AsyncIterable<Buffer> {
  yield* createReadStream(file, { end: bytes - 1, highWaterMark: READ_BYTES });
}

/** Members always check the digest, so `--skip-hash-check` replaces a missing or wrong one. */
async function openWithNewDigest(file: string): Promise<Upload> {
  const { size } = await stat(file);
  const bytes = hasDigest(size) ? size - DIGEST_BYTES : size;
  async function* chunks(): AsyncGenerator<Buffer> {
    const hash = createHash("sha256");
    for await (const chunk of readFile(file, bytes)) {
      hash.update(chunk);
      yield chunk;
    }
    yield hash.digest();
  }
  return { totalBytes: bytes + DIGEST_BYTES, chunks: chunks() };
}

async function openUnchanged(file: string): Promise<Upload> {
  const { size } = await stat(file);
  return { totalBytes: size, chunks: readFile(file, size) };
}

async function restorePrefix(
  context: CommandContext,
  file: string,
  name: string,
  skipHashCheck: boolean,
): Promise<void> {
  await withWorkDirectory(["."], async (workDirectory) => {
    await using state = await withOffline((offline) =>
      offline.loadSnapshot(file, { workDirectory, skipHashCheck }),
    );
    if (context.io.isQuiet !== true) {
      context.io.err(`Read revision ${state.point.revision} of ${name}\n`);
    }
    await warnAboutPurgedPrefix(context, state);
    await writeBackPrefix(context, state, "run the command again");
  });
}

export async function restoreFile(
  context: CommandContext,
  argument: SnapshotArgument & { readonly skipsHashCheck: boolean },
  refusesOtherCluster = false,
): Promise<Listing | undefined> {
  const { flags, io } = context;
  const isDryRun = flags.bool("dry-run");
  const { skipsHashCheck } = argument;
  const input = { ...argument, spoolFallbacks: ["."] };
  const live = flags.changed("prefix") ? undefined : await checkLiveRestore(context);
  if (live === undefined && !isDryRun) await (await context.session()).checkWritable();
  return withSnapshotFile(input, async (file, { name, location }) => {
    const origin = await withOffline((offline) => offline.describeSnapshot(file));
    const { isOtherCluster, isOwn, warnings } = await compareOrigin(
      await context.session(),
      name,
      origin,
    );
    if (isOtherCluster === true && refusesOtherCluster) {
      throw commandError(
        `${warnings[0]}; nothing was changed; check --from and the endpoints, or pass --allow-other-cluster`,
      );
    }
    if (live === undefined) {
      for (const warning of warnings) io.err(`Warning: ${warning}\n`);
      await restorePrefix(context, file, name, skipsHashCheck);
      return undefined;
    }
    const { revision, totalKey: keys } = await verifyFile(io, file);
    const description = `revision ${revision} of ${name}, ${formatKeyCount(keys)}`;
    const fields = {
      dryRun: isDryRun,
      file: location,
      revision,
      keys,
      otherCluster: isOtherCluster,
    };
    const plan = await planLiveRestore(live, {
      description,
      warnings,
      revisionMin: revision,
      isOwn,
      upload: await (skipsHashCheck ? openWithNewDigest(file) : openUnchanged(file)),
      readContents: (purges) => withOffline((offline) => offline.snapshotContents(file, purges)),
    });
    const outcome = isDryRun ? undefined : await replaceContents(context, live, plan);
    return liveReport(live, plan, fields, outcome);
  });
}
