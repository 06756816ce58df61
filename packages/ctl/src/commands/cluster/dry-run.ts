/** `--dry-run` of `member add` and `member remove`. */
import type { CallOptions, Client } from "@kvorum/client";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { Io } from "../../io/io.ts";
import { type Listing, textListing } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { retryUnhealthy } from "./change-member.ts";
import { formatToleranceWarning } from "./fault-tolerance.ts";
import type { VoterCounts } from "./replacement/plan.ts";

export interface DryRun {
  /** Completes the sentence "Would …". */
  readonly action: string;
  /** The JSON fields that describe the member. */
  readonly member: object;
  readonly after: VoterCounts;
  /** Has the server run its checks of the change. */
  readonly check: (
    client: Client,
    options: CallOptions & { readonly retry: "repeatable" },
  ) => Promise<unknown>;
}

/** Throws the error with which the server would reject the change. */
export async function dryRun(
  session: Session,
  io: Io,
  { action, member, after, check }: DryRun,
): Promise<Listing> {
  const client = session.createExtraClient({});
  try {
    await retryUnhealthy(() =>
      session.call((options) => check(client, { ...options, retry: "repeatable" })),
    );
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== GrpcCode.Unimplemented) throw error;
    io.err("Warning: the server may still reject the change: only Kvorum checks it in a dry run\n");
  }
  io.err(formatToleranceWarning(after));
  return textListing(
    [
      `Would ${action}.`,
      `Quorum would require ${after.quorum} of ${after.voters} voters, with ${after.running} running. Nothing was changed.`,
    ],
    { member, ...after, dryRun: true, changed: false },
  );
}
