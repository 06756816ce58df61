/** `backup verify`: replays an archive and compares hashes. */
import type { TimelineSummary, TimelineVerification } from "@kvorum/server/offline";
import type { Command } from "../../command.ts";
import { badArguments, commandError } from "../../ctl-error.ts";
import { withWorkDirectory } from "../../io/work-directory.ts";
import { pluralize } from "../../printers/format-key.ts";
import type { Listing } from "../../report.ts";
import { rejectEmptyFlags } from "../shared/arguments.ts";
import { formatPoint } from "../shared/result-listing.ts";
import { holeJson } from "./format-timelines.ts";
import { withArchive, withReplayProgress } from "./with-archive.ts";

/** For a read-only /tmp, as in many containers and hardened services. */
const FALLBACK_DIRECTORIES = ["/var/tmp", "."];

interface Result extends TimelineVerification {
  /** The gaps that the archiver recorded. Other holes are problems, or the result of pruning. */
  readonly gaps: TimelineSummary["holes"];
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
        `Timeline ${result.timeline} ${hasPassed(result) ? good("passed") : bad("FAILED")}: ${formatWork(result)}`,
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

export const backupVerify: Command = async (context) => {
  const { args, flags, io, print } = context;
  if (args.length > 0) {
    throw badArguments("backup verify takes no arguments; name the archive with --from");
  }
  rejectEmptyFlags(flags, ["timeline"]);
  const scope = {
    timeline: flags.string("timeline") || undefined,
    isLatestOnly: flags.bool("latest"),
  };
  return withArchive(context, async (archive) => {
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
    await print(verifyReport(archive.url, results));
    const [first, ...others] = results.flatMap(({ problems }) => problems);
    if (first === undefined) return undefined;
    const more = others.length === 0 ? "" : ` (and ${pluralize(others.length, "more problem")})`;
    throw commandError(`verification failed: ${first}${more}`);
  });
};
