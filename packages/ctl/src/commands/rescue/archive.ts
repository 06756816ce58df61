/** Compares the most up-to-date survivor with the backup archive, and describes the result. */
import type { BackupStatus } from "@kvorum/proto";
import type { ArchiveComparison, Rescue, TimelineSummary } from "@kvorum/server/offline";
import { formatFlags, kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { withOffline } from "../../offline.ts";
import { readIdentities } from "../../input/identities.ts";
import { pluralize } from "../../printers/format-key.ts";
import { readArchiveUrl } from "../shared/archive-flags.ts";

export async function compareStopped(
  context: CommandContext,
  { recoverable, compareArchive }: Rescue,
): Promise<ArchiveComparison> {
  const { archive, hasLeftArchive } = recoverable.survivors[0];
  const url = readArchiveUrl(context) || archive.url;
  if (url === "") return { state: "none" };
  if (context.flags.bool("skip-archive") || hasLeftArchive) return { state: "skipped", url };
  const options = { identities: await readIdentities(context), environment: context.io.env };
  return withOffline(() => compareArchive(url, options));
}

export interface RunningSurvivor {
  readonly revision: number;
  /** In hexadecimal. */
  readonly clusterId: string;
  readonly backup: BackupStatus | undefined;
}

/** A running member's log cannot be read, so this compares only revisions. */
export async function compareRunning(
  context: CommandContext,
  { revision: ownRevision, clusterId, backup }: RunningSurvivor,
): Promise<ArchiveComparison> {
  const url = readArchiveUrl(context) || backup?.progress?.url;
  if (!url) return { state: "none" };
  if (context.flags.bool("skip-archive")) return { state: "skipped", url };
  const timelines = await withOffline(async (offline): Promise<TimelineSummary[] | Error> => {
    try {
      const archive = await offline.openArchive(url, { environment: context.io.env });
      return await archive.timelines().finally(() => archive.close());
    } catch (error) {
      return error as Error;
    }
  });
  if (timelines instanceof Error) return { state: "unreachable", url, reason: timelines.message };
  const [newest] = timelines
    .filter(
      (item) => item.id === backup?.timeline || (item.isCurrent && item.clusterId === clusterId),
    )
    .flatMap(({ id, spans }) => spans.map(({ end }) => ({ timeline: id, revision: end.revision })))
    .toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined) {
    return { state: "unreachable", url, reason: "it holds no backups of this cluster" };
  }
  const missingWrites = Math.max(0, newest.revision - ownRevision);
  const successor = timelines.find((item) => item.isCurrent && item.clusterId === clusterId);
  const hasEnded = timelines.some(({ id, isCurrent }) => id === backup?.timeline && !isCurrent);
  const end = successor?.spans.at(-1)?.end;
  if (missingWrites === 0 && hasEnded && successor !== undefined && end !== undefined) {
    const reason = `the cluster went on in timeline ${successor.id}`;
    return { state: "diverged", url, timeline: successor.id, revision: end.revision, reason };
  }
  return { state: missingWrites === 0 ? "current" : "ahead", url, ...newest, missingWrites };
}

export const formatWrites = (count: number): string => pluralize(count, "acknowledged write");

/** `name` must be sanitized. */
export function describeArchive(comparison: ArchiveComparison, name: string): readonly string[] {
  const { url = "", timeline = "", otherTimelines } = comparison;
  if (otherTimelines === undefined) {
    return describeState(comparison, `The backup archive, ${sanitize(url)},`, name);
  }
  return [
    ...describeState(
      comparison,
      `Timeline ${timeline} of the backup archive, ${sanitize(url)},`,
      name,
    ),
    `The cluster's other timelines (${otherTimelines.join(", ")}) were not compared, and may hold other writes.`,
  ];
}

function describeState(
  comparison: ArchiveComparison,
  archive: string,
  name: string,
): readonly string[] {
  const { state, revision, missingWrites = 0, reason = "" } = comparison;
  const writes = `${formatWrites(missingWrites)} that ${name} lacks, through revision ${revision}`;
  const cause = sanitize(reason);
  switch (state) {
    case "none":
      return [];
    case "skipped":
      return [`${archive} was not compared with ${name}.`];
    case "unreachable":
      return [
        `${archive} cannot be read: ${cause}.`,
        `It may hold acknowledged writes that ${name} lacks. To recover them, make it accessible, or name a copy with --from.`,
      ];
    case "current":
      return cause === ""
        ? [`${archive} holds no write that ${name} lacks.`]
        : [`${archive} holds no later revision than ${name}. Its log was not compared: ${cause}.`];
    case "recoverable":
      return [
        `${archive} holds ${writes}. The rescue recovers them.`,
        `The archive holds no purges: repeat any history purge that ${name} has missed.`,
      ];
    case "ahead":
      return [
        `${archive} holds about ${writes}.`,
        ...(cause === "" ? [] : [`The rescue cannot recover them: ${cause}.`]),
      ];
    case "diverged":
      return [
        `${archive} holds another history than ${name}, through revision ${revision} (${cause}).`,
        "Each may hold acknowledged writes that the other lacks.",
      ];
  }
}

/** True if the rescue leaves out writes that the archive is known to hold. */
export function losesWrites({ state }: ArchiveComparison): boolean {
  return state === "ahead" || state === "diverged";
}

export function restoreCommand(
  { url = "", timeline = "", encrypted = false }: ArchiveComparison,
  [identity, ...others]: readonly string[],
  clientUrls: readonly string[],
): string {
  const endpoints = clientUrls.join() || "CLIENT_URL";
  const flags = {
    live: true,
    from: url,
    timeline,
    identity: identity ?? (encrypted && "FILE"),
    endpoints,
  };
  const repeated = others.flatMap((path) => formatFlags({ identity: path }));
  return sanitize([kvorumctl("backup restore", [], flags), ...repeated].join(" "));
}
