import type { Command } from "../../command.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { withOffline } from "../../offline.ts";
import { choosePrinter } from "../../session/choose-printer.ts";

export const hashKv: Command = async ({ args: [path = ""], flags, host, path: command, print }) => {
  await choosePrinter(command, flags); // Reports an unknown format before a bad file.
  const hash = await withSnapshotFile({ host, path, operation: "stat" }, (file) =>
    withOffline((offline) => offline.hashKv(file, flags.number("rev"))),
  );
  await print({ kind: "hashKv", hash });
  return undefined;
};
