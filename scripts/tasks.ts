/** The programs behind `pnpm build`, `generate`, `test`, `bench`, `site` and `release`, which scripts/main.ts runs. */

export interface Task {
  /** The arguments that it accepts. The comment at the top of its program has the details. */
  readonly usage?: string;
  readonly summary: string;
  /** Runs first: the compiler, or the compiler and the bundler. */
  readonly needs?: "compile" | "bundle";
  /** Node.js arguments of each program, in the order that they run. */
  readonly programs: readonly (readonly string[])[];
}

/** The task with the empty name runs if the first argument names no other. */
export type Tasks = { readonly "": Task } & Readonly<Record<string, Task>>;

const build: Tasks = {
  "": {
    summary: "compile the packages, and bundle them into dist/",
    needs: "bundle",
    programs: [],
  },
  client: {
    usage: "[DIRECTORY]",
    summary: "pack the client library as a package of its own",
    needs: "compile",
    programs: [["scripts/package/client.ts"]],
  },
  archive: {
    usage: "RUNTIME [DIRECTORY]",
    summary: "pack the programs with RUNTIME, an unpacked release of Node.js for Linux",
    programs: [["scripts/archive/main.ts"]],
  },
};

const generate: Tasks = {
  "": {
    summary:
      "the protobuf code, the types of suggested commands, deploy/kvorum.conf.yml, the chart's alerts and docs/reference/",
    programs: [
      ["scripts/generate-proto.ts"],
      ["scripts/generate-command-flags.ts"],
      ["scripts/generate-sample-config.ts"],
      ["scripts/generate-chart-rules.ts"],
      ["scripts/generate-reference.ts"],
    ],
  },
  kubernetes: {
    summary: "the table that decodes Kubernetes objects; needs Go",
    programs: [["scripts/kubernetes-schema/main.ts"]],
  },
  picture: {
    summary: "record `kvorumctl ui` as docs/ui.svg",
    needs: "compile",
    programs: [["scripts/picture/main.ts"]],
  },
};

const test: Tasks = {
  "": {
    usage:
      "[--tiers TIER,...] [--node MAJOR | --archive | --also-on-archive PART ...] [--except PART ...] [PART-OF-A-PATH ...]",
    summary: "the core tier, or the suites of any tier that match, such as diff/ or e2e/tls",
    needs: "compile",
    programs: [["test/run.ts"]],
  },
  release: {
    usage: "[--full] [--list] [--report] [--fresh] [--retry] [--seed N] [--scale N] [PART ...]",
    summary:
      "every kind of check, on the release archive, with one verdict; each task below runs a piece of it on the checkout",
    needs: "bundle",
    programs: [["test/release/main.ts"]],
  },
  extended: {
    usage: "[PART-OF-A-PATH ...]",
    summary: "*.slow.test.ts, and the repeats on RocksDB",
    needs: "compile",
    programs: [["test/run.ts", "--tiers=extended"]],
  },
  long: {
    usage: "[PART-OF-A-PATH ...]",
    summary: "both tiers and *.long.test.ts, with more cases in randomized tests",
    needs: "compile",
    programs: [["test/run.ts", "--tiers=core,extended,long"]],
  },
  unit: {
    usage: "[--slow] [PART-OF-A-PATH ...]",
    summary: "the unit tests, in one process",
    programs: [["test/unit.ts"]],
  },
  sim: {
    usage:
      "[--seeds N] [--from N] [--seed N] [--backup] [--links] [--write-ids] [--bystanders] [--plant]",
    summary: "deterministic cluster simulation",
    programs: [["test/sim/main.ts"]],
  },
  "sim-failover": {
    usage: "[--seeds N] [--from N] [--seed N]",
    summary: "the client's failover policy against modeled members and proxies",
    programs: [["test/sim/failover.ts"]],
  },
  "sim-mutations": {
    usage: "[PART-OF-A-NAME ...]",
    summary:
      "bugs planted in reads, renewals, catch-up, deduplication and safeguards, which the simulations must find",
    needs: "compile",
    programs: [["test/sim/mutations/main.ts"]],
  },
  "sim-recovery": {
    usage: "[--seeds N] [--from N] [--seed N]",
    summary: "random kvorumctl commands on simulated members, with reverted disks and clock jumps",
    programs: [["test/sim/recovery.ts"]],
  },
  "sim-self-replacement": {
    usage: "[--seeds N] [--from N] [--seed N] [--plant]",
    summary: "simulated members with --auto-join, under lost disks and partitions",
    programs: [["test/sim/self-replacement.ts"]],
  },
  etcd: {
    usage:
      "[--suite common|e2e|robustness] [--run REGEXP] [--one-in N] [--seed N] [--count N] [--ctl kvorumctl]",
    summary: "etcd's own suites against Kvorum; needs Go",
    needs: "bundle",
    programs: [["test/etcd/main.ts"]],
  },
  diff: {
    usage: "[--calls N] [--seed N] [--seeds N] [--api v2] [--transport] [--access]",
    summary: "the same random requests against etcd and Kvorum; needs Go",
    needs: "compile",
    programs: [["test/diff/main.ts"]],
  },
  clients: {
    usage: "[--full] [--release VERSION] [--install] [CLIENT ...]",
    summary:
      "client libraries on etcd and Kvorum; needs Go and Python, and with --full Cargo, protoc and Maven",
    needs: "bundle",
    programs: [["test/real-clients/main.ts"]],
  },
  schema: {
    usage: "[--seed N] [--seeds N] [--one-in N] [--rpc REGEXP] [--outcomes]",
    summary:
      "requests derived from the .proto files, which three members must survive in agreement",
    needs: "compile",
    programs: [["test/schema/main.ts"]],
  },
  migration: {
    usage: "[faults|requests|past|kubernetes|large] [--etcd 3.5|3.6|3.7] [--seed N] [--seeds N]",
    summary: "clusters of etcd and Kvorum members; needs Go",
    needs: "compile",
    programs: [["test/migration/main.ts"]],
  },
  golden: {
    usage: "[SCENARIO ...]",
    summary: "command lines run by etcdctl and kvorumctl against etcd and Kvorum; needs Go",
    needs: "compile",
    programs: [["test/golden/main.ts"]],
  },
  upgrade: {
    usage: "[--puts N] [--plant]",
    summary: "the data of every release, and a rolling upgrade and rollback under load",
    needs: "bundle",
    programs: [["test/upgrade/main.ts"]],
  },
  kill: {
    usage: "[--rounds N]",
    summary: "members killed under load lose no acknowledged write",
    needs: "compile",
    programs: [["test/e2e/kill.ts"]],
  },
  undo: {
    usage: "[--edits N] [--seed N]",
    summary: "`undo` to random timestamps restores the exact state",
    needs: "compile",
    programs: [["test/e2e/undo.ts"]],
  },
  corruption: {
    usage: "[--keys N] [--flips N] [--seed N]",
    summary: "a member with corrupt files serves correct data or refuses to start",
    needs: "bundle",
    programs: [["test/corruption/main.ts"]],
  },
  backup: {
    usage: "[--keys N] | continuous [--store dir|minio|rclone] [--seed N]",
    summary: "snapshot files between etcd and Kvorum, or restores from a continuous backup",
    needs: "compile",
    programs: [["test/backup/main.ts"]],
  },
  soak: {
    usage: "[--quotas N | --minutes N] [--quota-mib N] [--seed N]",
    summary: "churn and kills under kube-apiserver; needs micromamba or KUBE_APISERVER",
    needs: "bundle",
    programs: [["test/soak/main.ts"]],
  },
  growth: {
    usage: "[--limit-mib N] [--seed N] [--kinds KIND,...] [--members N] [--key-bytes N]",
    summary: "members fill their memory, restart, compact and serve again; needs Linux",
    needs: "bundle",
    programs: [["test/growth/main.ts"]],
  },
  safeguards: {
    usage:
      "[--seed N] [--filled] [--limit-mib N] [--release VERSION] [--combinations N [--compare-all]] [DISTURBANCE | FACTOR | STATE ...]",
    summary:
      "applications on etcd and Kvorum, through leaks, stalls and restarts; needs root, Go, Maven, strace, nft, kube-apiserver",
    needs: "bundle",
    programs: [["test/safeguards/main.ts"]],
  },
  "small-member": {
    usage: "[--minutes N] [--limit-mib N] [--data-mb N]",
    summary: "kube-apiserver on a member with a memory limit; needs micromamba or KUBE_APISERVER",
    needs: "bundle",
    programs: [["test/soak/small-member.ts"]],
  },
  hosts: {
    usage:
      "lifecycle | progress | failover | faults [--seed N] [--rounds N] [--minutes N] [--leases N] [--link MS,MBITS[,JITTER_MS[,LOSS_PERCENT]]]",
    summary: "secure clusters in network namespaces; needs root, iproute2, nftables, libfaketime",
    needs: "bundle",
    programs: [["test/hosts/main.ts"]],
  },
  distant: {
    usage: "[--mib N] [--link MS,MBITS]",
    summary:
      "joins, a replacement, a snapshot and a live restore over slow links; needs root, iproute2",
    needs: "bundle",
    programs: [["test/distant/main.ts"]],
  },
  package: {
    usage: "[METHOD]",
    summary: "installation with npm and pnpm, from a tarball and from a URL",
    programs: [["test/package/main.ts"]],
  },
  platform: {
    usage: "[windows | NODE-VERSION ...]",
    summary: "the installed package under Wine and on other Node.js releases; needs root",
    programs: [["test/platform/main.ts"]],
  },
  deploy: {
    usage: "[--quick] [PART ...]",
    summary: "systemd, the images, kubeadm, Helm, Ansible, alerts, dashboard; needs root",
    needs: "compile",
    programs: [["test/deploy/main.ts"]],
  },
  vm: {
    usage: "[--artifacts DIRECTORY] [SCENARIO ...]",
    summary: "the release's artifacts in virtual machines; needs root, QEMU, debootstrap",
    needs: "compile",
    programs: [["test/vm/main.ts"]],
  },
};

const bench: Tasks = {
  "": {
    usage:
      "[--quick] [--list] [--row NAME] [--runs N] [--seconds N] [--delay MS] [--mbit N] [--keys N] [--bytes N] [--against COMMIT] [--archive] [--fresh] [--publish] [--report]",
    summary: "Kvorum against etcd on this host",
    needs: "bundle",
    programs: [["bench/main.ts"]],
  },
  "memory-sizes": {
    summary: "measure the memory of a key, a version, a lease and a watcher",
    needs: "bundle",
    programs: [["test/growth/sizes.ts"], ["--expose-gc", "test/growth/version-size.ts"]],
  },
  counts: {
    usage: "[REQUEST ...] [--against COMMIT] [--functions N]",
    summary: "messages, turns, writes, calls and allocations per request",
    needs: "bundle",
    programs: [["bench/counts/main.ts"]],
  },
  noisy: {
    usage: "[ROW ...] [OPTIONS]",
    summary: "a well-behaved client's latency beside a noisy one",
    needs: "bundle",
    programs: [["bench/noisy/main.ts"]],
  },
  commands: {
    summary: "CPU time of short commands, compared with bare Node.js and etcdctl",
    programs: [["bench/commands.ts"]],
  },
  floor: {
    summary: "the TLS and disk I/O of puts and lists in bare Node.js, as a lower bound",
    programs: [["bench/floor/main.ts"]],
  },
  micro: {
    usage: "[PART-OF-A-NAME]",
    summary: "hot functions",
    programs: [["--expose-gc", "bench/micro/main.ts"]],
  },
  decisions: {
    summary: "the gRPC servers and codecs that docs/internals/decisions.md compares",
    programs: [["bench/micro/grpc-servers.ts"], ["bench/micro/codecs.ts"]],
  },
};

const site: Tasks = {
  "": {
    summary: "build the manual's website into site/dist/html; SITE_BASE sets its URL path",
    needs: "compile",
    programs: [["scripts/install-site.ts"], ["site/build.ts"]],
  },
  preview: {
    summary: "build the website, and serve it on loopback",
    needs: "compile",
    programs: [["scripts/install-site.ts"], ["site/build.ts"], ["site/preview.ts"]],
  },
};

const release: Tasks = {
  "": {
    usage: "[--dry-run] [--runtimes DIRECTORY] [--image REPOSITORY] [--repository URL]",
    summary: "pack this commit into release/, verify it by running it, and record the release",
    programs: [["scripts/release/main.ts"]],
  },
};

export const SCRIPTS: Readonly<Record<string, Tasks>> = {
  build,
  generate,
  test,
  bench,
  site,
  release,
};
