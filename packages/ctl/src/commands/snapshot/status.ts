import { stat } from "node:fs/promises";
import { provenanceWarnings } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { logWarning } from "../../io/log.ts";
import { singleArgument } from "../shared/arguments.ts";
import { hasDigest } from "../shared/snapshot-digest.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { withOffline } from "../../offline.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { verifyFile } from "./file-progress.ts";
import {
  acceptsNewFields,
  descriptionFields,
  descriptionRows,
  printSummary,
  type SummaryRow,
  wantsSummary,
} from "./snapshot-summary.ts";
import { withQuiet } from "./with-quiet.ts";

const NO_DIGEST_WARNING =
  "snapshot has no digest, so its values cannot be verified: it is truncated, or a copy of etcd's database file; restoring it requires --skip-hash-check";

export const snapshotStatus: Command = withQuiet(async (context) => {
  const { args, flags, io, path: command, print } = context;
  const path = singleArgument(args, "snapshot status requires exactly one argument");
  const input = { io, flags, path, operation: "stat" } as const;
  await withSnapshotFile(input, async (file, { name, location }) => {
    await choosePrinter(command, flags); // Report an unknown format before reading the file.
    const status = await verifyFile(io, file);
    const description = await withOffline((offline) => offline.describeSnapshot(file));
    const isVerified = hasDigest((await stat(file)).size);
    if (!isVerified) logWarning(io, NO_DIGEST_WARNING, { path: name });
    for (const warning of provenanceWarnings(description.provenance)) logWarning(io, warning);
    if (!wantsSummary(context)) {
      const details = acceptsNewFields(context) && descriptionFields(description);
      return print({ kind: "snapshotStatus", status: { ...status, ...details } });
    }
    const rows: SummaryRow[] = [
      ...descriptionRows(description),
      ["revision", String(status.revision)],
      ["keys", String(status.totalKey)],
      ["size", humanizeBytes(status.totalSize)],
      ["hash", status.hash.toString(16)],
      ["storage version", status.version || "none"],
    ];
    const title = `${path === "-" ? "The snapshot" : name} ${isVerified ? "matches its digest" : "has no digest"}`;
    printSummary(context, title, rows, [
      "To preview a restore into the running cluster:",
      `  ${kvorumctl("snapshot restore", [location], { live: true, "dry-run": true, "skip-hash-check": !isVerified })}`,
    ]);
  });
});

export const hashKv: Command = async ({ args: [path = ""], flags, io, path: command, print }) => {
  await choosePrinter(command, flags); // Report an unknown format before an invalid file.
  const hash = await withSnapshotFile({ io, flags, path, operation: "stat" }, (file) =>
    withOffline((offline) => offline.hashKv(file, flags.number("rev"))),
  );
  await print({ kind: "hashKv", hash });
};
