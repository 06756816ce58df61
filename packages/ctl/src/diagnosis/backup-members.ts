/** Checks that continuous backup would go on unchanged, whichever member became the archiver. Read replicas never do. */
import { type BackupMember, BackupState, type BackupStatus } from "@kvorum/proto";
import { adviseResume, formatResumeCaveat } from "@kvorum/proto/text";
import { type Step, step } from "../advice/step.ts";
import { kvorumctl } from "../advice/suggested-command.ts";
import { CLUSTER, type Finding, type Gap } from "./finding.ts";
import { isKnownOnlyByLinks } from "./liveness.ts";
import { type ClusterState, responsiveMembers } from "./observations.ts";
import { findRecordedSettings } from "./recorded-settings.ts";

interface Candidate {
  readonly name: string;
  readonly own: BackupMember;
}

const UNITS_MS = { h: 3_600_000, m: 60_000, s: 1_000 };

function formatDuration(ms: number): string {
  const [unit, unitMs] = Object.entries(UNITS_MS).find(([, size]) => ms % size === 0) ?? ["ms", 1];
  return ms === 0 ? "0" : `${ms / unitMs}${unit}`;
}

const COMPARED: Readonly<Record<string, (own: BackupMember) => string>> = {
  "backup-recipients": ({ recipients }) => recipients.join() || "none",
  "backup-retention": ({ retentionMs }) => formatDuration(retentionMs),
  "backup-retention-count": ({ retentionCount }) => String(retentionCount),
  "backup-snapshot-interval": ({ snapshotIntervalMs }) => formatDuration(snapshotIntervalMs),
  "backup-upload-interval": ({ uploadIntervalMs }) => formatDuration(uploadIntervalMs),
};

/**
 * Returns the best-informed view, or undefined if continuous backup is disabled. That is the archiver's own, provided
 * that the most up-to-date member agrees on who the archiver is.
 */
export function findBackupStatus(state: ClusterState): BackupStatus | undefined {
  const isStale = (status: BackupStatus): number => +(status.state === BackupState.NO_QUORUM);
  const views = responsiveMembers(state)
    .toSorted(([, a], [, b]) => b.raftAppliedIndex - a.raftAppliedIndex)
    .flatMap(([member]) => {
      const status = member.about?.backup;
      if (status?.enabled !== true) return [];
      // A leader that has lost its quorum takes a while to notice.
      const isCut = member.readError !== undefined;
      return isCut ? { ...status, state: BackupState.NO_QUORUM } : status;
    })
    .toSorted((a, b) => isStale(a) - isStale(b));
  const isArchiver = (view: BackupStatus): boolean =>
    view.member?.isArchiver === true && view.archiver === views[0]?.archiver && !isStale(view);
  return views.find(isArchiver) ?? views[0];
}

/** A member that cannot be asked is a gap, or with `"warn"` a finding, for a caller that does not report it otherwise. */
export function examineMembers(
  state: ClusterState,
  status: BackupStatus,
  unknown: "gap" | "warn" = "gap",
): readonly (Finding | Gap)[] {
  const results: (Finding | Gap)[] = [];
  const addUnknown = (where: string, reason: string): void => {
    const problem = `whether it could continue the backup is unknown: ${reason}`;
    const next = [step`see the state of the members: ${kvorumctl("status")}`];
    results.push(
      unknown === "gap" ? { where, reason } : { where, severity: "warning", problem, next },
    );
  };
  if (state.memberListError !== undefined) {
    addUnknown(CLUSTER, `the member list cannot be read: ${state.memberListError}`);
  }
  // Without these, the members have nothing to check yet, and the state says why.
  const isSettled = status.state === BackupState.RESTORABLE;
  const shareStep = setLocationStep(state, status);
  const candidates: Candidate[] = [];
  const eligible = state.members.filter(({ isReadReplica }) => !isReadReplica);
  for (const member of eligible) {
    const { name, status: response, relayed, about = relayed?.about } = member;
    const own = about?.backup?.member;
    if ("missing" in response && relayed === undefined) {
      if (isKnownOnlyByLinks(member, state)) {
        results.push({ where: name, reason: response.missing });
      } else addUnknown(name, response.missing);
    } else if (about === undefined) {
      results.push({ where: name, reason: "etcd has no backup settings" });
    } else if (own === undefined) results.push(withoutLocation(name, shareStep));
    else {
      candidates.push({ name, own });
      const isPending = [own.access, own.snapshot].some((check) => check?.passed !== true);
      const hasFailed = [own.access, own.snapshot].some((check) => check?.error);
      if (isSettled && isPending && !hasFailed) {
        addUnknown(name, "it has not tested its backup location yet");
      }
    }
  }
  return [
    ...candidates.flatMap((candidate) => examineLocation(candidate, status, candidates, shareStep)),
    ...Object.keys(COMPARED).flatMap((setting) => findDifference(setting, candidates)),
    ...results,
  ];
}

function withoutLocation(where: string, shareStep: Step): Finding {
  const problem = "has no backup location, so it cannot take over continuous backup";
  return { where, severity: "warning", problem, next: [shareStep] };
}

/** With only the location, a member that takes over would prune the archive by its own retention. */
function setLocationStep(state: ClusterState, { progress, member }: BackupStatus): Step {
  // The recorded settings may be missing, and an archiver reports only abbreviated recipients.
  const reported = Object.entries(COMPARED).flatMap(([name, format]) =>
    member?.isArchiver === true && (name !== "backup-recipients" || member.recipients.length === 0)
      ? [[name, format(member)] as const]
      : [],
  );
  const advice = adviseResume({
    ...findRecordedSettings(state),
    ...Object.fromEntries(reported),
    ...(progress?.url && { "backup-to": progress.url }),
  });
  return step`use one location on all members${formatResumeCaveat(advice)}: ${kvorumctl("config set", advice.args)}`;
}

/** A fault that the archiver has too is the archive's, and is reported once for the cluster. */
function examineLocation(
  { name: where, own }: Candidate,
  status: BackupStatus,
  candidates: readonly Candidate[],
  shareStep: Step,
): Finding[] {
  const archiver = candidates.find((candidate) => candidate.own.isArchiver)?.own;
  const findings: Finding[] = [];
  if (own.snapshot?.error && !archiver?.snapshot?.error) {
    const isSameUrl = own.url === status.progress?.url;
    findings.push({
      where,
      severity: "warning",
      problem: isSameUrl
        ? `its backup location differs from the archiver's despite the same URL: ${own.snapshot.error}`
        : `its backup location is ${own.url}, but the archive is in ${status.progress?.url}`,
      next: [isSameUrl ? "use storage that all members share" : shareStep],
    });
  }
  const isShared =
    Boolean(status.progress?.error) &&
    (own.isArchiver || own.access?.error === archiver?.access?.error);
  if (own.access?.error && !isShared) {
    const problem = `could not archive${own.isArchiver ? "" : " after a takeover"}: ${own.access.error}`;
    const next = ["give this member the same backup settings and access as the others"];
    findings.push({ where, severity: "warning", problem, next });
  }
  return findings;
}

function findDifference(setting: string, candidates: readonly Candidate[]): Finding[] {
  const byValue = Map.groupBy(candidates, ({ own }) => COMPARED[setting]!(own));
  if (byValue.size < 2) return [];
  const parts = [...byValue].map(
    ([value, holders]) => `${value} (${holders.map(({ name }) => name).join(", ")})`,
  );
  const problem = `--${setting} differs between members: ${parts.join(", ")}`;
  const next = [step`choose one for all members: ${kvorumctl("config set", [setting, "VALUE"])}`];
  return [{ where: CLUSTER, severity: "warning", problem, next }];
}

/** `settings` is null for a member that has no location or did not report it, and a check is null until it has run. */
export function membersJson({ members }: ClusterState): readonly unknown[] {
  return members.map(({ name, status, about, relayed }) => {
    const own = ("value" in status ? about : relayed?.about)?.backup?.member;
    const outcome = (check: BackupMember["access"]): boolean | null =>
      check?.passed || (check?.error ? false : null);
    const values =
      own && Object.entries(COMPARED).map(([key, format]) => [key, format(own)] as const);
    return {
      name,
      responded: "value" in status || relayed !== undefined,
      settings: own ? { "backup-to": own.url, ...Object.fromEntries(values ?? []) } : null,
      hasAccess: outcome(own?.access),
      seesArchive: outcome(own?.snapshot),
    };
  });
}
