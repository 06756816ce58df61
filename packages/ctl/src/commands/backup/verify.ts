/** `backup verify`: replays an archive and compares hashes. */
import type {
  BackupArchive,
  FoundSnapshot,
  TimelineSummary,
  TimelineVerification,
} from "@kvorum/server/offline";
import { provenanceWarnings } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { withSnapshotFile } from "../../input/snapshot-input.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { withOffline } from "../../offline.ts";
import { pluralize } from "../../printers/format-key.ts";
import type { Listing } from "../../report.ts";
import { rejectEmptyFlags } from "../shared/arguments.ts";
import { formatPoint } from "../shared/result-listing.ts";
import { verifyFile } from "../snapshot/file-progress.ts";
import { holeJson } from "./format-timelines.ts";
import { findFrom, withArchive, withReplayProgress } from "./with-archive.ts";

/** For a read-only /tmp, as in many containers and hardened services. */
const FALLBACK_DIRECTORIES = ["/var/tmp", "."];

interface Result extends TimelineVerification {
  /** The gaps that the archiver recorded. Other holes are problems, or the result of pruning. */
  readonly gaps: TimelineSummary["holes"];
}

interface Verified {
  readonly url: string;
  readonly results: readonly Result[];
}

function formatWork({ snapshots, replayedEntries, comparedHashes, revision }: Result): string {
  const entries = `${replayedEntries} log ${replayedEntries === 1 ? "entry" : "entries"}`;
  const hashes = `${comparedHashes} ${comparedHashes === 1 ? "hash" : "hashes"}`;
  return `read ${pluralize(snapshots, "snapshot")}, replayed ${entries} to revision ${revision}, compared ${hashes}`;
}

function formatGap({ after, before }: Result["gaps"][number]): string {
  const until =
    before === undefined ? "" : ` and before ${formatPoint(before.revision, before.timeMs)}`;
  return `a recorded gap: nothing after ${formatPoint(after.revision, after.timeMs)}${until} can be restored`;
}

function verifyReport(url: string, results: readonly Result[]): Listing {
  const hasPassed = ({ problems }: Result): boolean => problems.length === 0;
  return {
    kind: "listing",
    lines: ({ good, bad }) =>
      results.flatMap((result) => [
        `${result.timeline ? `Timeline ${result.timeline}` : url} ${hasPassed(result) ? good("passed") : bad("FAILED")}: ${formatWork(result)}`,
        ...result.problems.map((problem) => `  problem: ${problem}`),
        ...result.gaps.map((gap) => `  warning: ${formatGap(gap)}`),
      ]),
    table: () => ({
      header: ["timeline", "snapshots", "entries", "revision", "hashes", "gaps", "result"],
      rows: results.map((result) => {
        const { snapshots, replayedEntries, revision, comparedHashes, gaps, problems } = result;
        const counts = [snapshots, replayedEntries, revision, comparedHashes, gaps.length];
        return [result.timeline, ...counts.map(String), problems.join("; ") || "passed"];
      }),
    }),
    json: () => ({
      url,
      passed: results.every(hasPassed),
      timelines: results.map((result) => ({
        id: result.timeline,
        passed: hasPassed(result),
        snapshots: result.snapshots,
        replayedEntries: result.replayedEntries,
        comparedHashes: result.comparedHashes,
        revision: result.revision,
        problems: result.problems,
        gaps: result.gaps.map(holeJson),
      })),
    }),
  };
}

/** The one hash of a snapshot is its digest. */
function verifySnapshot({ io, flags }: CommandContext, found: FoundSnapshot): Promise<Verified> {
  const argument = { io, flags, path: found.location, found, spoolFallbacks: FALLBACK_DIRECTORIES };
  return withSnapshotFile({ ...argument, skipsHashCheck: false }, async (file) => {
    const { revision } = await verifyFile(io, file);
    const { provenance } = await withOffline((offline) => offline.describeSnapshot(file));
    const counts = { snapshots: 1, replayedEntries: 0, comparedHashes: 1, revision };
    const problems = provenanceWarnings(provenance);
    return { url: found.name, results: [{ ...counts, timeline: "", problems, gaps: [] }] };
  });
}

async function verifyArchive(
  { flags, io }: CommandContext,
  archive: BackupArchive,
): Promise<Verified> {
  const scope = {
    timeline: flags.string("timeline") || undefined,
    isLatestOnly: flags.bool("latest"),
  };
  const summaries = await archive.timelines();
  const verified = await withWorkDirectory(FALLBACK_DIRECTORIES, (workDirectory) =>
    withReplayProgress(io, `verifying ${archive.url}`, (progress) =>
      archive.verify({ ...progress, ...scope, workDirectory }),
    ),
  );
  if (verified.length === 0) {
    throw commandError(`${archive.url} has nothing to verify; see "backup list"`);
  }
  const results = verified.map((result) => {
    const holes = summaries.find(({ id }) => id === result.timeline)?.holes ?? [];
    return { ...result, gaps: holes.filter(({ cause }) => cause === "unavailable") };
  });
  return { url: archive.url, results };
}

export const backupVerify: Command = async (context) => {
  if (context.args.length > 0) {
    throw badArguments("backup verify takes no arguments; name the archive with --from");
  }
  rejectEmptyFlags(context.flags, ["timeline"]);
  const from = await findFrom(context, ["timeline"]);
  const { url, results } = await (from?.kind === "snapshot"
    ? verifySnapshot(context, from)
    : withArchive(context, from, (archive) => verifyArchive(context, archive)));
  await context.print(verifyReport(url, results));
  const [first, ...others] = results.flatMap(({ problems }) => problems);
  if (first === undefined) return undefined;
  const more = others.length === 0 ? "" : ` (and ${pluralize(others.length, "more problem")})`;
  throw commandError(`verification failed: ${first}${more}`);
};
