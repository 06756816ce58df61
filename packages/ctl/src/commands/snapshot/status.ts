import { stat } from "node:fs/promises";
import type { Command } from "../../command.ts";
import { logLine } from "../../io/log.ts";
import { hasDigest } from "../shared/snapshot-digest.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { withOffline } from "../../offline.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { badArguments } from "../shared/arguments.ts";

const NO_DIGEST_WARNING =
  "snapshot has no digest, so its values cannot be verified: it is truncated, or a copy of etcd's database file; restoring it requires --skip-hash-check";

export const snapshotStatus: Command = async ({ args, flags, io, path: command, print }) => {
  const [path] = args;
  if (path === undefined || args.length !== 1) {
    throw badArguments("snapshot status requires exactly one argument");
  }
  await withSnapshotFile({ io, path, operation: "stat" }, async (file) => {
    await choosePrinter(command, flags); // Report an unknown format before reading the file.
    const status = await withOffline((offline) => offline.snapshotStatus(file));
    if (!hasDigest((await stat(file)).size)) logLine(io, "warn", NO_DIGEST_WARNING, { path });
    await print({ kind: "snapshotStatus", status });
  });
  return undefined;
};

export const hashKv: Command = async ({ args: [path = ""], flags, io, path: command, print }) => {
  await choosePrinter(command, flags); // Report an unknown format before an invalid file.
  const hash = await withSnapshotFile({ io, path, operation: "stat" }, (file) =>
    withOffline((offline) => offline.hashKv(file, flags.number("rev"))),
  );
  await print({ kind: "hashKv", hash });
  return undefined;
};
