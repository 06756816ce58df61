/** Detects disks with slow WAL fsyncs, which delay every write. */
import { type Check, checkEachMember } from "../finding.ts";
import { slowSeries } from "../histogram.ts";
import { processStartTime } from "../metrics.ts";

/** The KvorumSlowDisk alert uses the same threshold. */
const SLOW_FSYNC_SECONDS = 0.5;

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
