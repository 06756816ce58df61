/** Detects a low or nearly exhausted file descriptor limit. Every client uses one descriptor. */
import type { Observation, MemberState } from "../observations.ts";
import { type Check, type Finding, checkEachMember } from "../finding.ts";

const USAGE_MAX = 0.8;
const FILES_MIN = 1_024;

interface FileDescriptors {
  readonly open: number;
  readonly limit: number;
}

export const fileLimit: Check = {
  name: "files",
  examine: (state) =>
    checkEachMember(state, readFileDescriptors, ({ open, limit }, { name }): Finding[] => {
      const isFull = open / limit > USAGE_MAX;
      if (!isFull && limit >= FILES_MIN) return [];
      const problem = isFull
        ? `${open} of ${limit} file descriptors are in use; new connections will soon fail`
        : `its file descriptor limit is only ${limit}, and each client uses one`;
      return [
        {
          where: name,
          severity: isFull ? "critical" : "warning",
          problem,
          next: [
            "set LimitNOFILE=65536 in its systemd unit (elsewhere: ulimit -n), and restart it",
          ],
        },
      ];
    }),
};

function readFileDescriptors({ metrics }: MemberState): Observation<FileDescriptors> {
  if ("missing" in metrics) return metrics;
  const open = metrics.value.value("process_open_fds");
  const limit = metrics.value.value("process_max_fds");
  const isKnown = open !== undefined && limit !== undefined;
  return isKnown ? { value: { open, limit } } : { missing: "not reported on its platform" };
}
