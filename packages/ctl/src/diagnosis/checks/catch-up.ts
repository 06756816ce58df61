import type { CatchUp, MemberDetails } from "@kvorum/proto";
import { type Step, step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { humanizeBytes } from "../../go/humanize.ts";
import { hexId } from "../../printers/table-data.ts";
import type { Check, Finding } from "../finding.ts";
import { applyLagByMember } from "./membership.ts";

const SLOW_REMEDY = step`give it a faster link to the leader or a faster disk, or write less; to find the writers: ${kvorumctl("top")}`;

/** Only the leader reports transfers. */
export function findCatchUp(
  id: bigint,
  reports: readonly (MemberDetails | undefined)[],
): CatchUp | undefined {
  return reports.flatMap((about) => about?.catchUps ?? []).find((item) => item.id === hexId(id));
}

function formatProgress({ snapshot, entries, logBytes, bytesPerSecond }: CatchUp): string {
  const rate = `at ${humanizeBytes(bytesPerSecond)}/s`;
  if (snapshot === undefined) {
    const count = `${entries.toLocaleString("en")} ${entries === 1 ? "entry" : "entries"}`;
    return `receiving the log ${rate}, ${count} (${humanizeBytes(logBytes)}) behind`;
  }
  const { sentBytes, totalBytes } = snapshot;
  return `receiving a snapshot ${rate}, ${humanizeBytes(sentBytes)} of about ${humanizeBytes(totalBytes)}`;
}

function formatTimeLeft({ snapshot, logBytes, ...rates }: CatchUp): string {
  const gain = rates.bytesPerSecond - rates.writeBytesPerSecond;
  if (gain <= 0) return "";
  const bytes = logBytes + (snapshot === undefined ? 0 : snapshot.totalBytes - snapshot.sentBytes);
  const seconds = Math.max(1, Math.round(bytes / gain));
  return `; about ${seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`} left`;
}

/** `remedy` is present if the member will not catch up as things are. */
export function describeCatchUp(catchUp: CatchUp): { text: string; remedy?: Step } {
  const progress = formatProgress(catchUp);
  const failing = (reason: string, remedy: Step) => ({
    text: `cannot catch up, because ${reason}: ${progress}`,
    remedy,
  });
  switch (catchUp.obstacle) {
    case undefined:
      // The leader calls a transfer slow only after it has measured the rates for a while.
      if (catchUp.bytesPerSecond < catchUp.writeBytesPerSecond) {
        return { text: `has not gained on the leader yet: ${progress}` };
      }
      return { text: `is catching up: ${progress}${formatTimeLeft(catchUp)}` };
    case "failing":
      return {
        text: `cannot catch up, because its snapshots fail: ${catchUp.error}`,
        remedy:
          "check its log and its disk, and remove any proxy's limits on the size and duration of requests to its peer port",
      };
    case "slow":
      return failing(
        `the cluster writes ${humanizeBytes(catchUp.writeBytesPerSecond)}/s`,
        SLOW_REMEDY,
      );
    case "limit":
      return failing("it has fallen further behind than the leader keeps its log", SLOW_REMEDY);
    case "lowDisk":
      return failing(
        "the leader lacks the disk space to keep the log for it",
        "free up space on the leader's disk",
      );
    default:
      return failing("it makes no progress", "check its log, its disk and its link to the leader");
  }
}

/** Shows the leader's transfers. Other checks name the cause if a member receives nothing at all. */
export const catchUp: Check = {
  name: "catch-up",
  isQuick: true,
  examine: (state) =>
    state.members.flatMap(({ id, name }): Finding[] => {
      const reports = state.members.map(({ about }) => about);
      const found = findCatchUp(id, reports);
      if (found === undefined) return [];
      const isIdle = found.bytesPerSecond === 0 && found.snapshot === undefined;
      if (isIdle && found.obstacle !== "failing") return [];
      // The leader counts unacknowledged entries, at another moment, which would contradict the table.
      const entries = applyLagByMember(state).get(id) ?? found.entries;
      const {
        text,
        remedy = step`wait until it has caught up: ${kvorumctl("status", [], { watch: true })}`,
      } = describeCatchUp({ ...found, entries });
      return [{ where: name, severity: "warning", problem: text, next: [remedy] }];
    }),
};
