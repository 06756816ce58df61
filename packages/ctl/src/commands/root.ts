import type { CommandSpec } from "../grammar/command-spec.ts";
import { GLOBAL_FLAGS } from "../grammar/global-flags.ts";
import { AUTHENTICATION_COMMANDS as authentication } from "./auth/specs.ts";
import { BARRIER } from "./concurrency/barrier-spec.ts";
import { CHECK_COMMANDS as check } from "./check/specs.ts";
import { CLUSTER_COMMANDS as cluster } from "./cluster/specs.ts";
import { CONCURRENCY_COMMANDS as concurrency } from "./concurrency/specs.ts";
import { CONFIG } from "./config/specs.ts";
import { CONTEXT } from "./context/specs.ts";
import { GROUP } from "./concurrency/group-spec.ts";
import { KEYSPACE_COMMANDS } from "./keyspace/specs.ts";
import { KV_COMMANDS as kv } from "./kv/specs.ts";
import { LEAD } from "./concurrency/lead-spec.ts";
import { PAST_COMMANDS } from "./history/specs.ts";
import { HEALTH_COMMANDS } from "./maintenance/specs.ts";
import { QUEUE } from "./concurrency/queue-spec.ts";
import { RESCUE_COMMANDS } from "./cluster/rescue-spec.ts";
import { RWLOCK } from "./concurrency/rwlock-spec.ts";
import { SEMAPHORE } from "./concurrency/semaphore-spec.ts";
import { HASH_KV } from "./snapshot/specs.ts";
import { UI } from "./ui/specs.ts";
import { UTILITY_COMMANDS as utility } from "./utility/specs.ts";

/** All commands, in the order in which etcdctl suggests them for a typo. */
export const ROOT: CommandSpec = {
  name: "kvorumctl",
  use: "kvorumctl",
  short: "A simple command line client for etcd3.",
  persistentFlags: GLOBAL_FLAGS,
  commands: [
    kv.get,
    kv.put,
    kv.del,
    kv.txn,
    kv.compaction,
    cluster.alarm,
    cluster.defrag,
    cluster.endpoint,
    cluster.moveLeader,
    kv.watch,
    utility.version,
    kv.lease,
    cluster.member,
    cluster.snapshot,
    check.makeMirror,
    concurrency.lock,
    concurrency.elect,
    authentication.auth,
    authentication.user,
    authentication.role,
    check.check,
    utility.completion,
    cluster.downgrade,
    HASH_KV,
    ...KEYSPACE_COMMANDS,
    ...PAST_COMMANDS,
    ...HEALTH_COMMANDS,
    CONFIG,
    RWLOCK,
    BARRIER,
    QUEUE,
    ...RESCUE_COMMANDS,
    SEMAPHORE,
    GROUP,
    LEAD,
    UI,
    CONTEXT,
    utility.options,
    utility.help,
  ],
};
