/** Checks of each member's disk, limits, memory and clock. */
import type { Observation, MemberState, ClusterState } from "../observations.ts";
import { type Check, checkEachMember, type Finding } from "../finding.ts";
import { slowSeries, processStartTime } from "../metrics.ts";
import { connectionStep } from "../traffic/advice.ts";

export const FREE_DISK_STEP =
  "free up space on the disk that holds its data directory; the member then resumes automatically";

/** Returns the free space of a Kvorum member that is low on it, such as "12 MiB". */
export function lowDiskSpace({ about }: MemberState): string | undefined {
  const bytes = about?.health?.lowDiskBytes;
  return bytes === undefined ? undefined : `${Math.floor(bytes / 2 ** 20)} MiB`;
}

/** Detects disks that are full or nearly full. */
export const diskSpace: Check = {
  name: "disk-room",
  isQuick: true,
  examine: ({ members }) =>
    members.flatMap((member): Finding[] => {
      const left = lowDiskSpace(member);
      if (left === undefined) return [];
      const problem = `its disk is ${left === "0 MiB" ? "full" : "nearly full"}: ${left} left`;
      return [{ where: member.name, severity: "critical", problem, next: [FREE_DISK_STEP] }];
    }),
};

/** The KvorumSlowDisk alert uses the same threshold. */
const SLOW_FSYNC_SECONDS = 0.5;

/** Detects disks with slow WAL fsyncs, which delay every write. */
export const diskLatency: Check = {
  name: "disk",
  examine: (state) =>
    checkEachMember(
      state,
      ({ metrics }) => metrics,
      (metrics, { name }) =>
        slowSeries(metrics, "etcd_disk_wal_fsync_duration_seconds", SLOW_FSYNC_SECONDS).map(
          ({ slow, total, seconds }) => ({
            where: name,
            severity: "warning",
            problem: `its disk is slow: ${slow} of ${total} WAL fsyncs took over ${seconds} s`,
            since: processStartTime(metrics),
            next: [
              "check for competing I/O: iostat -x 1; move --data-dir to a faster, dedicated disk",
            ],
          }),
        ),
    ),
};

const FILE_USAGE_MAX = 0.8;
const FILES_MIN = 1_024;

interface FileDescriptors {
  readonly open: number;
  readonly limit: number;
}

/** Detects a low or nearly exhausted file descriptor limit. Every client uses one descriptor. */
export const fileLimit: Check = {
  name: "files",
  examine: (state) =>
    checkEachMember(state, readFileDescriptors, ({ open, limit }, member): Finding[] => {
      const isFull = open / limit > FILE_USAGE_MAX;
      if (!isFull && limit >= FILES_MIN) return [];
      const problem = isFull
        ? `${open} of ${limit} file descriptors are in use; new connections will soon fail`
        : `its file descriptor limit is only ${limit}, and each client uses one`;
      const severity = isFull ? "critical" : "warning";
      const next = [
        (isFull ? connectionStep(member) : undefined) ??
          "set LimitNOFILE=65536 in its systemd unit (elsewhere: ulimit -n), and restart it",
      ];
      return [{ where: member.name, severity, problem, next }];
    }),
};

function readFileDescriptors({ metrics }: MemberState): Observation<FileDescriptors> {
  if ("missing" in metrics) return metrics;
  const open = metrics.value.value("process_open_fds");
  const limit = metrics.value.value("process_max_fds");
  const isKnown = open !== undefined && limit !== undefined;
  return isKnown ? { value: { open, limit } } : { missing: "not reported on its platform" };
}

const MAX_SKEW_MS = 2_000;

/** Detects clock skew. Certificates, tokens and history timestamps depend on accurate clocks. */
export const clocks: Check = {
  name: "clocks",
  examine: (state) => {
    const median = medianClockOffset(state);
    return checkEachMember(
      state,
      ({ deep }) => deep.clock,
      ({ aheadMs, errorMs }, { name }) => {
        const skew = aheadMs - median;
        if (Math.abs(skew) - errorMs <= MAX_SKEW_MS) return [];
        const seconds = Math.round(Math.abs(skew) / 1000).toLocaleString("en");
        const direction = skew > 0 ? "ahead of" : "behind";
        const problem = `its clock is about ${seconds} s ${direction} the other members' clocks`;
        const next = ["on its host: timedatectl set-ntp true"];
        return [{ where: name, severity: "warning", problem, next }];
      },
    );
  },
};

function medianClockOffset({ members }: ClusterState): number {
  const all = members.flatMap(({ deep: { clock } }) =>
    "value" in clock ? [clock.value.aheadMs] : [],
  );
  return all.toSorted((a, b) => a - b)[Math.floor((all.length - 1) / 2)] ?? 0;
}
