import {
  type CommandDeclaration,
  type CommandSpec,
  defineCommand,
} from "../grammar/command-spec.ts";
import { GLOBAL_FLAGS } from "../grammar/global-flags.ts";
import * as auth from "./auth/specs.ts";
import { backup } from "./backup/specs.ts";
import { cert } from "./cert/specs.ts";
import { check } from "./check/specs.ts";
import { exec, roll } from "./cluster/roll/specs.ts";
import * as cluster from "./cluster/specs.ts";
import * as concurrency from "./concurrency/specs.ts";
import { config } from "./config/specs.ts";
import { context } from "./context/specs.ts";
import { dropIn } from "./drop-in/specs.ts";
import * as history from "./history/specs.ts";
import * as keyspace from "./keyspace/specs.ts";
import * as kv from "./kv/specs.ts";
import { lease } from "./lease/specs.ts";
import * as maintenance from "./maintenance/specs.ts";
import { makeMirror } from "./mirror/specs.ts";
import * as rescue from "./rescue/specs.ts";
import { shell } from "./shell/specs.ts";
import * as snapshot from "./snapshot/specs.ts";
import * as traffic from "./traffic/specs.ts";
import { ui } from "./ui/specs.ts";
import * as utility from "./utility/specs.ts";
import { watch } from "./watch/specs.ts";
import { tls } from "./cluster/tls/specs.ts";
import { migrate } from "./migrate/specs.ts";

const clusterGroup: CommandDeclaration = {
  use: "cluster <subcommand>",
  short: "Restart or secure all members, or recover a lost quorum",
  example: `  kvorumctl cluster roll -- ssh {host} sudo systemctl restart kvorum
  kvorumctl cluster rescue --dry-run /var/lib/kvorum/data /mnt/old-disk/m2`,
  group: "Cluster maintenance commands",
  extension: true,
  commands: [exec, rescue.rescue, roll, tls],
};

/** All commands, in the order in which etcdctl suggests them for a typo. */
export const ROOT: CommandSpec = defineCommand({
  use: "kvorumctl",
  short: "Read and write keys, and manage a Kvorum or etcd cluster",
  common: [
    "put",
    "get",
    "del",
    "watch",
    "lease grant",
    "status",
    "member list",
    "member add",
    "member remove",
    "snapshot save",
    "snapshot restore",
    "context use",
    "shell",
  ],
  flags: [{ name: "version", kind: "bool", usage: "show the version", hidden: true }],
  persistentFlags: GLOBAL_FLAGS,
  commands: [
    kv.get,
    kv.put,
    kv.del,
    kv.txn,
    kv.compaction,
    maintenance.alarm,
    maintenance.defrag,
    maintenance.endpoint,
    cluster.moveLeader,
    watch,
    utility.version,
    lease,
    cluster.member,
    snapshot.snapshot,
    makeMirror,
    concurrency.lock,
    concurrency.elect,
    auth.auth,
    auth.user,
    auth.role,
    check,
    utility.completion,
    maintenance.downgrade,
    snapshot.hashKv,
    keyspace.ls,
    keyspace.tree,
    keyspace.du,
    keyspace.count,
    keyspace.edit,
    keyspace.cp,
    keyspace.mv,
    keyspace.exportKeys,
    keyspace.importKeys,
    keyspace.apply,
    history.history,
    history.diff,
    history.undo,
    maintenance.status,
    maintenance.doctor,
    config,
    concurrency.rwlock,
    concurrency.barrier,
    concurrency.queue,
    clusterGroup,
    concurrency.semaphore,
    concurrency.groupMembership,
    concurrency.lead,
    ui,
    context,
    cert,
    backup,
    migrate,
    traffic.top,
    traffic.client,
    traffic.block,
    traffic.limit,
    traffic.protect,
    dropIn,
    shell,
    utility.options,
    utility.help,
  ],
});
