/**
 * Assigns each suite to a tier. `core` (`pnpm test`) needs only Node.js and npm, and takes five to seven minutes.
 * `extended` (`pnpm test:extended`) has the rest of what CI runs. `long` runs only on request.
 */
import { readdirSync } from "node:fs";
import { join, relative } from "node:path";
import type { Suite } from "./harness/suite-process.ts";

export const TIERS = ["core", "extended", "long"] as const;
type Tier = (typeof TIERS)[number];

const root = join(import.meta.dirname, "..");
const SIMULATION_SEEDS = 20;
const RECOVERY_SEEDS = 1;

/** Suites that build or install other software: etcd, Go and Python clients, earlier releases, kube-apiserver. */
const THIRD_PARTY = [
  "backup/",
  "conformance/",
  "deploy/",
  "diff/",
  "package/",
  "soak/",
  "upgrade/",
  "v2/",
  "-go.test",
  "ctl/concurrency.",
  "ctl/hostile-names.",
  "ctl/keyspace.",
  "ctl/offline.",
  "ctl/proxy.",
  "ctl/snapshot.",
  "ctl/watch.",
  "corruption/leftovers.",
  "e2e/auth.",
  "e2e/bad-requests.",
  "e2e/concurrency-services.",
  "e2e/etcdctl.",
  "e2e/metrics.",
  "e2e/snapshot.",
  "e2e/tls.",
];

/** Randomized searches, long command scripts, and failure and recovery scenarios that restart whole clusters. */
const STRESS = [
  "unit, slow",
  "simulation, recovery",
  "client/cluster.",
  "client/endpoints.",
  "corruption/corruption.",
  "ctl/backup",
  "ctl/bulk",
  "ctl/config.",
  "ctl/doctor-data.",
  "ctl/live-restore-effects.",
  "ctl/member-names.",
  "ctl/purge.",
  "ctl/status-without-quorum.",
  "ctl/undo-leases.",
  "e2e/bad-invitations.",
  "e2e/blob-files.",
  "e2e/continuous-backup.",
  "e2e/corrupt-record.",
  "e2e/divergence.",
  "e2e/force-new-cluster.",
  "e2e/invite.",
  "e2e/kill.",
  "e2e/learner.",
  "e2e/overload.",
  "e2e/paused-member.",
  "e2e/replace.",
  "e2e/rescue.",
  "e2e/restore.",
  "e2e/small-disk.",
  "e2e/storage-engines.",
  "e2e/undo.",
  "golden/",
  "harness/left-open.",
];

/** The longest suites start first, so that none of them runs alone at the end. */
const LONGEST = [
  "unit",
  "ctl/bulk",
  "upgrade/",
  "e2e/auth.",
  "e2e/overload.",
  "e2e/continuous-backup.",
  "ctl/doctor",
  "e2e/kvorumctl",
  "e2e/kill",
  "golden/",
  "client/session.",
  "simulation",
  "e2e/replace",
  "e2e/res",
];

/** In one process, the unit tests would come close to a suite's time limit on a slow machine. */
function unitShards(name: string, ...flags: string[]): Suite[] {
  return ["1/3", "2/3", "3/3"].map((shard) => ({
    name: `${name} ${shard}`,
    script: ["test/unit.ts", ...flags, `--shard=${shard}`],
  }));
}

export const UNIT: readonly Suite[] = unitShards("unit");
const SLOW_UNIT = unitShards("unit, slow", "--slow");
const SIMULATION: Suite = {
  name: "simulation",
  script: ["test/sim/main.ts", "--seeds", String(SIMULATION_SEEDS)],
  isScript: true,
};

const RECOVERY_SIMULATION: Suite = {
  name: "simulation, recovery",
  script: ["test/sim/recovery.ts", "--seeds", String(RECOVERY_SEEDS)],
  isScript: true,
};

const fileSuite = (file: string): Suite => ({ name: file, script: ["test/suite.ts", file] });

/** Suites for every Node.js release: member startup and shutdown, TLS clients. */
export const ON_EVERY_NODE: readonly Suite[] = [
  "test/e2e/launcher.test.ts",
  "test/e2e/clean-stop.test.ts",
  "test/client/tls-address.test.ts",
].map(fileSuite);

/** Suites for the newest release, where deprecations appear first. */
export const ON_NEWEST_NODE: readonly Suite[] = [
  "test/e2e/tls.test.ts",
  "test/e2e/snapshot.test.ts",
  "test/ctl/snapshot.test.ts",
  "test/e2e/storage-engines.test.ts",
].map(fileSuite);

/** Suites that the extended tier repeats on RocksDB. `KVORUM_TEST_ENGINE=rocksdb` selects it for any other. */
export const ON_ROCKSDB: readonly Suite[] = [
  "test/e2e/small-disk.test.ts",
  "test/e2e/kill.test.ts",
  "test/e2e/blob-files.test.ts",
  "test/corruption/corruption.test.ts",
  "test/diff/short.test.ts",
].map((file) => ({
  ...fileSuite(file),
  name: `${file} (RocksDB)`,
  env: { KVORUM_TEST_ENGINE: "rocksdb" },
}));

export function tierOf({ name }: Suite): Tier {
  if (name.includes(".long.test.")) return "long";
  return [...THIRD_PARTY, ...STRESS].some((part) => name.includes(part)) ? "extended" : "core";
}

function rank({ name }: Suite): number {
  const index = LONGEST.findIndex((part) => name.includes(part));
  return index < 0 ? LONGEST.length : index;
}

/** All suites, in start order. unit.ts runs the tests beside the code and those directly in `test/`. */
export function allSuites(): Suite[] {
  const files = readdirSync(join(root, "test"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".test.ts"))
    .filter((entry) => entry.parentPath !== join(root, "test"))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .sort();
  return [...UNIT, ...SLOW_UNIT, SIMULATION, RECOVERY_SIMULATION, ...files.map(fileSuite)].sort(
    (a, b) => rank(a) - rank(b),
  );
}
