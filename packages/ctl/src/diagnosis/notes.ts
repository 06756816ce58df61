/** Lists what an operator has chosen and others may not know. A blocked or limited client sees only "too many requests". */
import { resumeStep } from "../advice/resume-backup.ts";
import { step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { formatAge } from "../printers/format-age.ts";
import { formatKey } from "../printers/format-key.ts";
import { listNames } from "./added-names.ts";
import { findRecordedSettings } from "./recorded-settings.ts";
import type { Diagnosis } from "./diagnose.ts";
import type { Note } from "./finding.ts";
import { type ClusterState, responsiveMembers, type Restraints, valueOf } from "./observations.ts";
import { clientSelector, formatClient } from "./traffic/client-name.ts";

/** Per kind. A member may have a thousand blocks. */
const NOTES_MAX = 10;

type MemberRestraints = Restraints & { readonly name: string };

export function withNotes(diagnosis: Diagnosis, state: ClusterState): Diagnosis {
  const gaps = [...diagnosis.gaps];
  const all: MemberRestraints[] = [];
  for (const { name, traffic } of state.members) {
    const restraints = traffic && valueOf(traffic)?.restraints;
    if (restraints === undefined) continue;
    if ("value" in restraints) all.push({ name, ...restraints.value });
    else gaps.push({ where: name, check: "limits", reason: restraints.missing });
  }
  const notes = [
    ...(diagnosis.notes ?? []),
    ...truncate("block", blockNotes(all)),
    ...truncate("limit", limitNotes(all)),
    ...backupNotes(state),
    ...compactionNotes(state),
  ];
  return { ...diagnosis, gaps, notes };
}

function truncate(kind: "block" | "limit", notes: readonly Note[]): readonly Note[] {
  if (notes.length <= NOTES_MAX + 1) return notes;
  const text = `${notes.length - NOTES_MAX} more ${kind}s are not shown`;
  return [...notes.slice(0, NOTES_MAX), { kind, text, next: [kvorumctl(`${kind} list`)] }];
}

function blockNotes(all: readonly MemberRestraints[]): Note[] {
  const blocks = all.flatMap(({ name, blocks }) => blocks.map((block) => ({ name, ...block })));
  return [...Map.groupBy(blocks, ({ user, address }) => `${address} ${user}`).values()].map(
    (group) => {
      const remaining = formatAge(
        0,
        Math.max(1000, ...group.map(({ remainingMs }) => remainingMs)),
      );
      return {
        kind: "block",

        text: `${formatClient(group[0]!)} is blocked on ${listNames(group)} for another ${remaining}`,
        next: [step`to end the block: ${kvorumctl("block unset", clientSelector(group[0]!))}`],
      };
    },
  );
}

function limitNotes(all: readonly MemberRestraints[]): Note[] {
  const limits = all.flatMap(({ name, limits }) =>
    limits.flatMap(({ limit, rejected }) => {
      if (limit?.target === undefined) return [];
      const { user, prefix } = limit.target;
      const bytes = user === "" ? Buffer.from(prefix) : Buffer.from(user);
      return { name, rejected, kind: user === "" ? "prefix" : "user", bytes };
    }),
  );
  return [...Map.groupBy(limits, ({ kind, bytes }) => kind + bytes.toString("hex")).values()].map(
    (group) => {
      const { kind, bytes } = group[0]!;
      const label = bytes.length === 0 ? "" : formatKey(bytes);
      const count = group.reduce((sum, { rejected }) => sum + rejected, 0).toLocaleString("en");
      const isPrintable = label === bytes.toString();
      return {
        kind: "limit",

        text: `the limit on ${label === "" ? "all keys" : `${kind} ${label}`} is rejecting requests on ${listNames(group)} (${count} so far)`,
        next: [
          step`to see its rates: ${kvorumctl("limit list")}`,
          ...(isPrintable ? [step`to remove it: ${kvorumctl("limit unset", [kind, label])}`] : []),
        ],
      };
    },
  );
}

/** A restore for a rehearsal needs no backup, so this is not a finding. */
function backupNotes(state: ClusterState): Note[] {
  const flags = responsiveMembers(state).map(([{ about }]) => about?.hasEndedBackup === true);
  if (flags.length === 0 || flags.includes(false)) return [];
  const text = "continuous backup is off, although the cluster was restored from one that had it";
  const recorded = findRecordedSettings(state);
  // A member's details omit long recipients.
  const isAbridged = recorded !== undefined && recorded["backup-recipients"] === undefined;
  const next = [
    isAbridged
      ? step`to see how to resume it: ${kvorumctl("backup status")}`
      : resumeStep(recorded),
    step`to do without: ${kvorumctl("config set", ["backup-to", "none"])}`,
  ];
  return [{ kind: "backup", text, next }];
}

/** An operator has turned early compaction on, and it has kept the cluster writable, so this is not a finding. */
function compactionNotes(state: ClusterState): Note[] {
  const [latest] = responsiveMembers(state)
    .flatMap(([{ about }]) => about?.earlyCompaction ?? [])
    .toSorted((a, b) => b.revision - a.revision);
  if (latest === undefined) return [];
  const { cause, revision, keptRevisions, timeMs } = latest;
  const age = formatAge(0, Math.max(1000, state.now - timeMs));
  const text = `an early compaction to revision ${revision} shortened the retention to ${keptRevisions.toLocaleString("en")} revisions ${age} ago, because the ${cause} was nearly exhausted`;
  const next = [
    step`to see which keys have old versions: ${kvorumctl("du", [], { "old-versions": true, top: "10" })}`,
    cause === "quota"
      ? step`to keep more: ${kvorumctl("config set", ["quota-backend-bytes", "SIZE"])}`
      : "to keep more, restart the members with more memory",
  ];
  return [{ kind: "compaction", text, next }];
}
