import { bulkCommandsRow } from "./rows/bulk-commands.ts";
import { disturbancesRow } from "./rows/disturbances.ts";
import { growthRow } from "./rows/growth.ts";
import { historyDayRow } from "./rows/history-day.ts";
import { kubernetesRow, listRows } from "./rows/lists.ts";
import { manyKeysRow } from "./rows/many-keys.ts";
import { millionRow } from "./rows/million.ts";
import { putAmongWatchersRow } from "./rows/put-among-watchers.ts";
import { requestRows } from "./rows/requests.ts";
import { watchersRow } from "./rows/watchers.ts";
import type { Row } from "./row.ts";

/** All benchmarks, in report order. */
export const rows: readonly Row[] = [
  ...requestRows,
  ...listRows,
  kubernetesRow,
  watchersRow,
  putAmongWatchersRow,
  growthRow,
  historyDayRow,
  millionRow,
  manyKeysRow,
  bulkCommandsRow,
  disturbancesRow,
];
