/**
 * Examples for the help of etcdctl's commands, which has hardly any there. Only help loads them. Commands of our own have
 * theirs beside their flags.
 */
import { commandOf, type CommandPath } from "../grammar/command-spec.ts";

/** The keys are names of commands, without the program's. */
export const EXAMPLES: Readonly<Record<string, string>> = {
  "": `  kvorumctl put greeting hello
  kvorumctl get greeting
  kvorumctl get --prefix gree

  # How is the cluster?
  kvorumctl status --endpoints=10.0.0.1:2379`,

  get: `  kvorumctl get /app/name

  # All keys that begin with /app/, without their values
  kvorumctl get --prefix /app/ --keys-only

  # What was there before?
  kvorumctl get --prefix /app/ --at '10 min ago'`,
  put: `  kvorumctl put /app/name shop

  # The content of a file
  kvorumctl put /app/config < config.yaml

  # Until the lease ends
  kvorumctl put /app/host a.example --lease=694d9a3c5b7f0a12`,
  del: `  kvorumctl del /app/name

  # See which keys would go, then delete them
  kvorumctl del --prefix /app/ --dry-run
  kvorumctl del --prefix /app/`,
  txn: `  # Comparisons, what to do if they hold, and what if not; an empty line ends each part
  kvorumctl txn <<< $'value("lock") = "free"\\n\\nput lock mine\\n\\nget lock\\n\\n'`,
  compaction: `  # Forget what was before revision 1000
  kvorumctl compaction 1000`,
  watch: `  kvorumctl watch --prefix /app/

  # What changes, when, line by line
  kvorumctl watch --prefix /app/ --time --diff

  # Run a program for each change
  kvorumctl watch /app/config -- systemctl reload app`,

  lease: `  # A key that goes after 60 seconds, unless somebody renews its lease
  kvorumctl lease grant 60
  kvorumctl put /app/host a.example --lease=694d9a3c5b7f0a12
  kvorumctl lease keep-alive 694d9a3c5b7f0a12`,
  "lease grant": `  # For 60 seconds
  kvorumctl lease grant 60`,
  "lease revoke": `  # Its keys go with it
  kvorumctl lease revoke 694d9a3c5b7f0a12`,
  "lease timetolive": `  # How long, and for which keys?
  kvorumctl lease timetolive 694d9a3c5b7f0a12 --keys`,
  "lease list": `  kvorumctl lease list`,
  "lease keep-alive": `  # Until Ctrl-C
  kvorumctl lease keep-alive 694d9a3c5b7f0a12

  kvorumctl lease keep-alive --once 694d9a3c5b7f0a12`,

  member: `  kvorumctl member list -w table

  # One more member: a learner first, which becomes a voter when it has all data
  kvorumctl member add m4 --peer-urls=http://10.0.0.4:2380 --learner
  kvorumctl member promote 8e9e05c52164694d`,
  "member add": `  kvorumctl member add m4 --peer-urls=http://10.0.0.4:2380 --learner`,
  "member remove": `  kvorumctl member remove 8e9e05c52164694d`,
  "member update": `  kvorumctl member update 8e9e05c52164694d --peer-urls=http://10.0.0.5:2380`,
  "member list": `  kvorumctl member list -w table`,
  "member promote": `  kvorumctl member promote 8e9e05c52164694d`,

  endpoint: `  kvorumctl endpoint health --cluster
  kvorumctl endpoint status --cluster -w table`,
  "endpoint health": `  # All members, not only those of --endpoints
  kvorumctl endpoint health --cluster`,
  "endpoint status": `  kvorumctl endpoint status --cluster -w table`,
  "endpoint hashkv": `  # Do all members have the same data?
  kvorumctl endpoint hashkv --cluster`,
  alarm: `  kvorumctl alarm list`,
  "alarm list": `  kvorumctl alarm list`,
  "alarm disarm": `  # After there is room again
  kvorumctl alarm disarm`,
  defrag: `  kvorumctl defrag --cluster

  # A member that does not run
  kvorumctl defrag --data-dir=/var/lib/kvorum`,
  "move-leader": `  # Ask the leader to hand over to another member
  kvorumctl move-leader 8e9e05c52164694d --endpoints=10.0.0.1:2379`,
  "snapshot status": `  kvorumctl snapshot status backup.db -w table

  # From stdin, with or without gzip
  kvorumctl snapshot status - < backup.db.gz`,
  "snapshot restore": `  # A cluster of one
  kvorumctl snapshot restore backup.db --data-dir=/var/lib/kvorum

  # Each member of a larger cluster, with its own name and URL
  kvorumctl snapshot restore backup.db --name=m1 --initial-advertise-peer-urls=https://m1:2380 --initial-cluster=m1=https://m1:2380,m2=https://m2:2380,m3=https://m3:2380

  # From stdin, with or without gzip
  kvorumctl snapshot restore - --data-dir=/var/lib/kvorum < backup.db.gz`,
  hashkv: `  kvorumctl hashkv backup.db`,
  downgrade: `  kvorumctl downgrade validate 3.6`,
  "downgrade validate": `  kvorumctl downgrade validate 3.6`,
  "downgrade enable": `  kvorumctl downgrade enable 3.6`,
  "downgrade cancel": `  kvorumctl downgrade cancel`,

  "make-mirror": `  # Copy the keys, and follow their changes until Ctrl-C
  kvorumctl make-mirror --prefix=/app/ 10.0.0.9:2379

  # Copy them once
  kvorumctl make-mirror --once --prefix=/app/ 10.0.0.9:2379`,
  lock: `  # Only one machine at a time runs it
  kvorumctl lock nightly -- ./nightly.sh

  # End it if the lock is lost, with five seconds to clean up
  kvorumctl lock nightly --grace=5 -- ./nightly.sh`,
  elect: `  # Lead until Ctrl-C
  kvorumctl elect primary host-a

  # Who leads?
  kvorumctl elect --listen primary`,

  auth: `  # The user root must exist before
  kvorumctl user add root
  kvorumctl auth enable`,
  "auth enable": `  kvorumctl auth enable`,
  "auth disable": `  kvorumctl auth disable --user=root`,
  "auth status": `  kvorumctl auth status`,
  user: `  kvorumctl user add ops
  kvorumctl user grant-role ops app-writer
  kvorumctl user get ops --detail`,
  "user add": `  # It asks for the password
  kvorumctl user add ops

  # Known by the common name of a certificate
  kvorumctl user add ops --no-password`,
  "user delete": `  kvorumctl user delete ops`,
  "user get": `  kvorumctl user get ops --detail`,
  "user list": `  kvorumctl user list`,
  "user passwd": `  kvorumctl user passwd ops`,
  "user grant-role": `  kvorumctl user grant-role ops app-writer`,
  "user revoke-role": `  kvorumctl user revoke-role ops app-writer`,
  role: `  kvorumctl role add app-writer
  kvorumctl role grant-permission --prefix app-writer readwrite /app/`,
  "role add": `  kvorumctl role add app-writer`,
  "role delete": `  kvorumctl role delete app-writer`,
  "role get": `  kvorumctl role get app-writer`,
  "role list": `  kvorumctl role list`,
  "role grant-permission": `  # read, write or readwrite
  kvorumctl role grant-permission --prefix app-writer readwrite /app/`,
  "role revoke-permission": `  kvorumctl role revoke-permission --prefix app-writer /app/`,

  check: `  kvorumctl check perf`,
  "check perf": `  # A minute of writes, which it deletes again
  kvorumctl check perf --load=m`,
  "check datascale": `  kvorumctl check datascale --load=s`,
  version: `  kvorumctl version`,
  completion: `  source <(kvorumctl completion bash)`,
  options: `  kvorumctl options`,
  help: `  kvorumctl help lease grant`,
};

/** The examples of a command; undefined for an unknown one. */
export function examplesOf(path: CommandPath): string | undefined {
  const [, ...names] = path.map(({ name }) => name);
  return commandOf(path).example ?? EXAMPLES[names.join(" ")];
}
