import type { Scenario } from "./scenario.ts";
import { auth } from "./scenarios/auth.ts";
import { backup } from "./scenarios/backup.ts";
import { cluster, replacement, threeMembers } from "./scenarios/cluster.ts";
import { concurrency } from "./scenarios/concurrency.ts";
import { config } from "./scenarios/config.ts";
import { contexts } from "./scenarios/contexts.ts";
import { environment } from "./scenarios/environment.ts";
import { grammar } from "./scenarios/grammar.ts";
import { help } from "./scenarios/help.ts";
import { additions, browsing, editing, files, moving } from "./scenarios/keyspace.ts";
import { kv } from "./scenarios/kv.ts";
import { leases } from "./scenarios/lease.ts";
import { mirror } from "./scenarios/mirror.ts";
import { output } from "./scenarios/output.ts";
import { historyCommands } from "./scenarios/history.ts";
import { queueBarrierRwlock } from "./scenarios/queue-barrier-rwlock.ts";
import { state } from "./scenarios/state.ts";
import { rescue } from "./scenarios/rescue.ts";
import { roll } from "./scenarios/roll.ts";
import { semaphoreGroupLead } from "./scenarios/semaphore-group-lead.ts";
import { transactions } from "./scenarios/txn.ts";
import { unreachable } from "./scenarios/unreachable.ts";
import { utl } from "./scenarios/utl.ts";
import { watch } from "./scenarios/watch.ts";

export const SCENARIOS: readonly Scenario[] = [
  help,
  grammar,
  environment,
  kv,
  transactions,
  watch,
  leases,
  cluster,
  threeMembers,
  replacement,
  unreachable,
  auth,
  concurrency,
  mirror,
  utl,
  browsing,
  moving,
  additions,
  editing,
  files,
  historyCommands,
  rescue,
  roll,
  output,
  contexts,
  config,
  backup,
  state,
  queueBarrierRwlock,
  semaphoreGroupLead,
];
