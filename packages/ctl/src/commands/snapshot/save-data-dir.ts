/** `snapshot save --data-dir`: reads a stopped member, for example one whose history differs from the cluster's. */
import { dirname, join, resolve } from "node:path";
import type { CommandContext } from "../../command.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { openOutputStream } from "../../io/output-stream.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { isObjectUrl } from "../../input/object-url.ts";
import { withOffline } from "../../offline.ts";
import { badArguments } from "../shared/arguments.ts";
import { printResult } from "../shared/print-result.ts";

export async function saveDataDirectory(context: CommandContext, path: string): Promise<void> {
  const { flags } = context;
  if (flags.string("data-dir") === "") throw badArguments("--wal-dir requires --data-dir");
  if (isObjectUrl(path)) throw badArguments("--data-dir saves to a file or to stdout, not to S3");
  if (flags.bool("skip-corrupt") || flags.bool("skip-damaged")) {
    throw badArguments("--skip-corrupt needs a running member, so it excludes --data-dir");
  }
  const dataDir = resolve(flags.string("data-dir"));
  const walDir = resolve(flags.string("wal-dir") || join(dataDir, "member", "wal"));
  const stream = await openOutputStream(path);
  try {
    if (stream?.isTerminal === true) {
      throw badArguments(
        "cannot write a snapshot to a terminal; redirect the output or specify a file",
      );
    }
    const { revision } = await withWorkDirectory([dirname(path)], async (workDirectory) => {
      const state = await withOffline((offline) =>
        offline.loadDataDirectory({ dataDir, walDir }, workDirectory),
      );
      try {
        const { chunks } = await state.snapshot(0);
        const write = async (destination: Pick<AtomicFile, "append">): Promise<void> => {
          for await (const chunk of chunks) await destination.append(chunk);
        };
        if (stream === undefined) await AtomicFile.write(path, write);
        else await write(stream).then(() => stream.commit());
        return state.point;
      } finally {
        await state.close();
      }
    });
    if (stream?.isStdout === true) return;
    const text = `Snapshot of revision ${revision} saved at ${path}`;
    await printResult(context, text, { file: path, revision });
  } finally {
    await stream?.close();
  }
}
