/** Disks that take long to sync the log. Every write waits for them. */
import { type Check, ofEach } from "../finding.ts";
import { slowSeries } from "../histogram.ts";
import { startOf } from "../metrics.ts";

/** The alert KvorumSlowDisk has the same limit. */
const SYNC_SECONDS = 0.5;

export const disk: Check = {
  name: "disk",
  examine: (facts) =>
    ofEach(
      facts,
      ({ metrics }) => metrics,
      (metrics, { name }) =>
        slowSeries(metrics, "etcd_disk_wal_fsync_duration_seconds", SYNC_SECONDS).map(
          ({ slow, total, seconds }) => ({
            where: name,
            severity: "warning",
            problem: `its disk is slow: ${slow} of ${total} syncs of the log took over ${seconds} s`,
            since: startOf(metrics),
            next: ["see who else uses it: iostat -x 1; give --data-dir a faster disk of its own"],
          }),
        ),
    ),
};
