/** Describes snapshots to people and to scripts. */
import { type SnapshotProvenance, UNKNOWN_MEMBER_ID } from "@kvorum/proto";
import { formatZonedTime } from "@kvorum/proto/time";
import type { SnapshotDescription } from "@kvorum/server/offline";
import type { CommandContext } from "../../command.ts";
import { alignLines } from "../../printers/columns.ts";
import { formatAge } from "../../printers/format-age.ts";

export type SummaryRow = readonly [label: string, value: string];

/** Reports whether a person reads the result, and has asked for no format. */
export function wantsSummary({ flags, io }: Pick<CommandContext, "flags" | "io">): boolean {
  const hasFormat = ["write-out", "output"].some((name) => flags.has(name) && flags.changed(name));
  return io.columns !== undefined && !hasFormat;
}

/** Scripts read the other formats by position, so those keep their released fields. */
export function acceptsNewFields({ flags }: Pick<CommandContext, "flags">): boolean {
  return flags.has("output") && /^(json|yaml|template)/.test(flags.string("output"));
}

export function printSummary(
  { io }: Pick<CommandContext, "io">,
  title: string,
  rows: readonly SummaryRow[],
  nextSteps: readonly string[],
): void {
  const cells = rows.map(([label, value]) => [`  ${label}:`, value]);
  const lines = [title, ...alignLines(cells), "", ...nextSteps];
  for (const line of lines) io.out(`${line.trimEnd()}\n`);
}

export function formatMembers({ members }: SnapshotDescription): string {
  return members.map(({ id, name }) => name || id).join(", ");
}

function findMemberId(provenance: SnapshotProvenance | undefined): string | undefined {
  return provenance?.memberId === UNKNOWN_MEMBER_ID ? undefined : provenance?.memberId;
}

function findMemberName({ provenance, members }: SnapshotDescription): string | undefined {
  return members.find(({ id }) => id === provenance?.memberId)?.name || undefined;
}

/** `member` is a name or an address. */
export function provenanceRows(provenance: SnapshotProvenance, member?: string): SummaryRow[] {
  const { timeMs, clusterId, release, isConfirmed } = provenance;
  const memberId = findMemberId(provenance) ?? "ID not recorded";
  const doubt = provenance.isRehearsal ? "comes from a rehearsal" : "may lack acknowledged writes";
  const age = formatAge(timeMs, Date.now());
  return [
    ["taken", formatZonedTime(timeMs - (timeMs % 1000)) + (age === "now" ? "" : ` (${age} ago)`)],
    ["cluster", clusterId],
    ["member", member === undefined ? memberId : `${member} (${memberId})`],
    ["release", release],
    ["confirmed", isConfirmed ? "yes, by a quorum" : `NO: it ${doubt}`],
  ];
}

export function descriptionRows(description: SnapshotDescription): SummaryRow[] {
  const { provenance, isAuthEnabled } = description;
  return [
    ...(provenance === undefined
      ? [["taken", "not recorded in the file"] as const]
      : provenanceRows(provenance, findMemberName(description))),
    ["members", formatMembers(description) || "not recorded in the file"],
    ["auth", isAuthEnabled ? "enabled" : "disabled"],
  ];
}

/** A field is null if the file does not record it. */
export function provenanceFields(provenance?: SnapshotProvenance): Record<string, unknown> {
  return {
    time: provenance === undefined ? null : new Date(provenance.timeMs).toISOString(),
    clusterId: provenance?.clusterId ?? null,
    memberId: findMemberId(provenance) ?? null,
    release: provenance?.release ?? null,
    confirmed: provenance?.isConfirmed ?? null,
    partial: provenance?.isPartial ?? null,
  };
}

export function descriptionFields(description: SnapshotDescription): Record<string, unknown> {
  return {
    ...provenanceFields(description.provenance),
    memberName: findMemberName(description) ?? null,
    members: description.members,
    authEnabled: description.isAuthEnabled,
  };
}
