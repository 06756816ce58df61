import { agedStoreBenchmark } from "./rows/aged-store.ts";
import { backupBenchmarks } from "./rows/backup.ts";
import { badDiskBenchmark } from "./rows/bad-disk.ts";
import { bulkCommandsBenchmark } from "./rows/bulk-commands.ts";
import { cliBenchmark } from "./rows/cli.ts";
import { compactionBenchmarks } from "./rows/compaction.ts";
import { distanceBenchmark } from "./rows/distance.ts";
import { disturbancesBenchmark } from "./rows/disturbances.ts";
import { failedMemberBenchmark } from "./rows/failed-member.ts";
import { clientFailoverBenchmark, failoverBenchmark } from "./rows/failover.ts";
import { fleetBenchmark } from "./rows/fleet.ts";
import { migrationBenchmark } from "./rows/migration.ts";
import { storeSizeBenchmark } from "./rows/growth.ts";
import { historyDayBenchmark } from "./rows/history-day.ts";
import { kubeApiserverBenchmark } from "./rows/kube-apiserver.ts";
import { libraryPutBenchmark } from "./rows/library-put.ts";
import { lightLoadBenchmarks } from "./rows/light-load.ts";
import { kubernetesBenchmark, listBenchmarks, secureListBenchmark } from "./rows/lists.ts";
import { manyKeysBenchmark } from "./rows/many-keys.ts";
import { millionKeysBenchmark } from "./rows/million.ts";
import { noisyClientsBenchmark } from "./rows/noisy-clients.ts";
import { putAmongWatchersBenchmark } from "./rows/put-among-watchers.ts";
import { requestThreadBenchmark } from "./rows/request-thread.ts";
import { requestBenchmarks } from "./rows/requests.ts";
import { secureRequestBenchmarks } from "./rows/secure-requests.ts";
import { snapshotsBenchmark } from "./rows/snapshots.ts";
import { steadyStateBenchmarks } from "./rows/steady-state.ts";
import { watchersBenchmark } from "./rows/watchers.ts";
import type { Benchmark } from "./benchmark.ts";

/** All benchmarks, in report order. */
export const benchmarks: readonly Benchmark[] = [
  ...lightLoadBenchmarks,
  failoverBenchmark,
  clientFailoverBenchmark,
  failedMemberBenchmark,
  badDiskBenchmark,
  migrationBenchmark,
  distanceBenchmark,
  fleetBenchmark,
  ...secureRequestBenchmarks,
  requestThreadBenchmark,
  ...steadyStateBenchmarks,
  kubeApiserverBenchmark,
  secureListBenchmark,
  ...listBenchmarks,
  ...requestBenchmarks,
  libraryPutBenchmark,
  kubernetesBenchmark,
  watchersBenchmark,
  putAmongWatchersBenchmark,
  storeSizeBenchmark,
  historyDayBenchmark,
  millionKeysBenchmark,
  snapshotsBenchmark,
  ...compactionBenchmarks,
  agedStoreBenchmark,
  manyKeysBenchmark,
  bulkCommandsBenchmark,
  cliBenchmark,
  disturbancesBenchmark,
  noisyClientsBenchmark,
  ...backupBenchmarks,
];
