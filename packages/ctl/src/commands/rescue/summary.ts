/** Describes which member is most up to date, which writes may be missing, and what to do next. */
import type { ArchiveComparison } from "@kvorum/server/offline";
import { shellQuote } from "@kvorum/proto/text";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { describeArchive, losesWrites } from "./archive.ts";

/** "m1", "m1 and m2", "m1, m2 and m3". */
export function joinNames(names: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(names.map(sanitize));
}

export interface RescueSummary {
  readonly newest: {
    readonly name: string;
    readonly revision: number;
    readonly isReadReplica?: boolean | undefined;
  };
  /** The voters whose data is unavailable. */
  readonly lost: readonly string[];
  /** True if the lost members form a quorum, so they could have committed writes that no surviving member has. */
  readonly mayLackWrites: boolean;
  /** The read replicas whose data was not compared. */
  readonly absentReplicas?: readonly string[];
  readonly archive: ArchiveComparison;
  readonly dropsEntries?: boolean;
}

export function formatSummary(summary: RescueSummary): readonly string[] {
  const { newest, lost, mayLackWrites, archive } = summary;
  const name = sanitize(newest.name);
  const isRecovered = archive.state === "recoverable";
  const isBehind = isRecovered || losesWrites(archive);
  const isUnchecked = archive.state === "skipped" || archive.state === "unreachable";
  const rank =
    isBehind || (isUnchecked && mayLackWrites)
      ? `${name} is the most up-to-date survivor`
      : `${name} has the newest data`;
  const revision = (isRecovered ? archive.revision : undefined) ?? newest.revision;
  const risk = mayLackWrites
    ? [
        `Writes after revision ${revision} may be missing if only the lost members had acknowledged them.`,
      ]
    : isBehind || lost.length === 0 || summary.dropsEntries === true
      ? []
      : ["No committed write is missing."];
  return [
    lost.length === 0 ? `${rank}, and no member is lost.` : `${rank}. Lost: ${joinNames(lost)}.`,
    ...describeArchive(archive, name),
    ...risk,
    ...describeReplicas(summary),
    ...(mayLackWrites && archive.state === "none"
      ? [`${name} knows of no backup archive. If the cluster had one, name it with --from.`]
      : []),
  ];
}

function describeReplicas({
  newest,
  mayLackWrites,
  absentReplicas = [],
}: RescueSummary): readonly string[] {
  const lag = mayLackWrites ? " No write waited for it, so it may be far behind." : "";
  const advice = mayLackWrites ? " They may hold newer data." : "";
  return [
    ...(newest.isReadReplica === true
      ? [`${sanitize(newest.name)} is a read replica, and becomes a voter.${lag}`]
      : []),
    ...(absentReplicas.length > 0
      ? [
          `Read replicas that were not compared, and must rejoin too: ${joinNames(absentReplicas)}.${advice}`,
        ]
      : []),
  ];
}

export interface RecoveredMember {
  readonly name: string;
  readonly dataDir: string;
  readonly clientUrls: readonly string[];
  /** True if the cluster issued its certificate, but it has no CA key. */
  readonly needsSigner?: boolean;
  readonly hasAutoJoin?: boolean;
  readonly wasReadReplica?: boolean;
}

/** Returns the commands to run after a recovery. */
export function formatNextSteps({
  name,
  dataDir,
  clientUrls,
  needsSigner,
  hasAutoJoin,
  wasReadReplica,
}: RecoveredMember): readonly string[] {
  const endpoints = clientUrls.join() || "CLIENT_URL";
  return [
    `Start ${sanitize(name)} with its usual flags or service${wasReadReplica === true ? ", but without --read-replica" : ""}:`,
    `  kvorum --name ${shellQuote(name)} --data-dir ${shellQuote(dataDir)} …`,
    ...(needsSigner === true
      ? [
          "It needs the CA key to invite members and renew certificates. Start it with --ca-key-file, or use the CA backup:",
          `  ${kvorumctl("cert restore-ca", ["CA_BACKUP"], { identity: "KEYFILE", "data-dir": dataDir })}`,
          "Otherwise create a new CA. The old members do not trust it and so cannot hear of this rescue: keep them stopped.",
          `  ${kvorumctl("cert rotate-ca", [], { endpoints })}`,
        ]
      : []),
    ...(hasAutoJoin === true
      ? [
          "Empty members with --auto-join then join it. On a member that still has data, first move the data directory",
          "aside. Follow their progress with:",
          `  ${kvorumctl("status", [], { endpoints })}`,
        ]
      : [
          "Then add new members one at a time. This prints the command that starts a member on its host:",
          `  ${kvorumctl("member invite", [], { endpoints })}`,
        ]),
  ];
}
