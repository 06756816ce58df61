/** `migrate cleanup`: deletes the files that the members have kept from etcd. */
import { EtcdError, EtcdErrors, Migration } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { commandError, refuse } from "../../ctl-error.ts";
import { listEtcdMembers } from "../../diagnosis/checks/migration.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { isMigrating, type MemberState } from "../../diagnosis/observations.ts";
import { confirmOrAbort, requireInteractive } from "../../io/confirm.ts";
import { hexId } from "../../printers/table-data.ts";
import type { Session } from "../../session/session.ts";
import { observeCluster } from "./observe.ts";

interface Outcome {
  readonly id: string;
  readonly name: string;
  readonly removed: readonly string[];
  /** Why the member may still have the files; empty on success. */
  readonly error: string;
}

/** Deleting gigabytes can take longer than `--command-timeout`. */
const TIMEOUT_MS = 600_000;
const PROMPT = "This permanently deletes etcd's old database and log on every member. Continue?";

async function cleanUp(
  { client }: Session,
  { id, name, endpoint, status }: MemberState,
): Promise<Outcome> {
  const outcome = { id: hexId(id), name, removed: [], error: "" };
  if ("missing" in status) {
    return { ...outcome, error: `does not respond (${status.missing}): start it` };
  }
  try {
    const { header, removed } = await client.call(
      Migration.cleanup,
      {},
      { endpoint, timeoutMs: TIMEOUT_MS },
    );
    if (header?.memberId === id) return { ...outcome, removed };
    return {
      ...outcome,
      error: `another member responds at ${endpoint}: add its own client URL to --endpoints`,
    };
  } catch (error) {
    if (!(error instanceof EtcdError) || error.is(EtcdErrors.permissionDenied)) throw error;
    return { ...outcome, error: error.message };
  }
}

export const migrateCleanup: Command = async (context) => {
  const { session, state } = await observeCluster(context);
  if (isMigrating(state) || listEtcdMembers(state).length > 0) {
    throw refuse(`the migration is not finalized: run ${kvorumctl("migrate finalize")} first`);
  }
  await session.checkWritable();

  requireInteractive(context.io);
  await confirmOrAbort(context.io, PROMPT);
  const members = await Promise.all(state.members.map((member) => cleanUp(session, member)));
  const rows = members.map(({ name, removed, error }) =>
    [
      name,
      error || (removed.length === 0 ? "has no files of etcd" : `deleted ${removed.join(" and ")}`),
    ].map((cell) => sanitize(cell)),
  );
  await context.print({
    kind: "listing",
    lines: () => rows.map((row) => row.join(": ")),
    table: () => ({ header: ["member", "result"], rows }),
    json: () => ({ members }),
  });
  const failed = members.filter(({ error }) => error !== "").map(({ name }) => sanitize(name));
  if (failed.length === 0) return undefined;
  throw commandError(
    `etcd's files may remain on ${failed.join(", ")}: run this command again once that is resolved`,
  );
};
