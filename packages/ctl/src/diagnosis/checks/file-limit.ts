/** Detects a low or nearly exhausted file descriptor limit. Every client uses one descriptor. */
import type { Fact, MemberFacts } from "../observations.ts";
import { type Check, type Finding, ofEach } from "../finding.ts";

const SHARE_MAX = 0.8;
const FILES_MIN = 1_024;

interface Files {
  readonly open: number;
  readonly most: number;
}

export const files: Check = {
  name: "files",
  examine: (facts) =>
    ofEach(facts, filesOf, ({ open, most }, { name }): Finding[] => {
      const isFull = open / most > SHARE_MAX;
      if (!isFull && most >= FILES_MIN) return [];
      const problem = isFull
        ? `${open} of ${most} file descriptors are in use; new connections will soon fail`
        : `its file descriptor limit is only ${most}, and each client uses one`;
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

function filesOf({ metrics }: MemberFacts): Fact<Files> {
  if ("missing" in metrics) return metrics;
  const open = metrics.value.value("process_open_fds");
  const most = metrics.value.value("process_max_fds");
  const isKnown = open !== undefined && most !== undefined;
  return isKnown ? { value: { open, most } } : { missing: "not reported on its platform" };
}
