/**
 * Finds the suites. A file's name gives its tier: `*.test.ts` is core, `*.slow.test.ts` extended, `*.long.test.ts` long.
 * A line `// @repeat KIND` in a file makes the extended tier run it again in another environment, and a line
 * `// @minutes N` replaces its time limit. A suite with a line `// @exclusive REASON` runs alone.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { caseCount } from "../packages/server/src/testing/cases.ts";
import type { Suite } from "./harness/suite-process.ts";

export const TIERS = ["core", "extended", "long"] as const;
type Tier = (typeof TIERS)[number];

const REPEATS = ["rocksdb"] as const;
export type Repeat = (typeof REPEATS)[number];

export interface TieredSuite extends Suite {
  readonly tier: Tier;
  readonly repeats?: readonly Repeat[];
}

const root = join(import.meta.dirname, "..");

/** The limit only ends a hang. On a slow host, some long suites take half of it. */
const LONG_SUITE_MINUTES = 30;

/** In one process, the unit tests would use only one core. Each test has a time limit of its own. */
function unitShards(name: string, tier: Tier, ...flags: string[]): TieredSuite[] {
  return ["1/2", "2/2"].map((shard) => ({
    name: `${name} ${shard}`,
    tier,
    script: ["test/unit.ts", ...flags, `--shard=${shard}`],
    timeoutMs: LONG_SUITE_MINUTES * 60_000,
  }));
}

/** These are not marked as CPU-bound, because both must start at once: they take as long as the whole core tier. */
const UNIT = unitShards("unit", "core");

const simulations = (): TieredSuite[] => [
  {
    name: "simulation",
    tier: "core",
    script: ["test/sim/main.ts", "--seeds", "1"],
    isScript: true,
  },
  {
    name: "simulation, more seeds",
    tier: "extended",
    script: ["test/sim/main.ts", "--from", "2", "--seeds", String(caseCount(3, 10))],
    isScript: true,
  },
  {
    name: "simulation, write IDs",
    tier: "extended",
    script: ["test/sim/main.ts", "--write-ids", "--seeds", String(caseCount(2, 4))],
    isScript: true,
  },
  {
    name: "simulation, bystanders",
    tier: "extended",
    script: ["test/sim/main.ts", "--bystanders", "--seeds", String(caseCount(8, 40))],
    isScript: true,
  },
  {
    name: "simulation, recovery",
    tier: "extended",
    script: ["test/sim/recovery.ts", "--seeds", "1"],
    isScript: true,
  },
  {
    name: "simulation, self-replacement",
    tier: "extended",
    script: ["test/sim/self-replacement.ts", "--seeds", String(caseCount(2, 4))],
    isScript: true,
  },
];

export function cpuBound<T extends Suite>(suite: T): T {
  return { ...suite, isCpuBound: true };
}

export function onRocksdb<T extends Suite>(suite: T): T {
  return { ...suite, name: `${suite.name} (RocksDB)`, env: { KVORUM_TEST_ENGINE: "rocksdb" } };
}

function tierOf(file: string): Tier {
  if (file.endsWith(".long.test.ts")) return "long";
  return file.endsWith(".slow.test.ts") ? "extended" : "core";
}

function repeatsOf(file: string): Repeat[] {
  const source = readFileSync(join(root, file), "utf8");
  return [...source.matchAll(/^\/\/ @repeat (.*)$/gm)].map(([, kind]) => {
    const repeat = REPEATS.find((known) => known === kind);
    if (repeat !== undefined) return repeat;
    throw new Error(`${file}: unknown @repeat "${kind}": use ${REPEATS.join(", ")}`);
  });
}

function timeoutOf(file: string): Pick<Suite, "timeoutMs"> {
  const declared = /^\/\/ @minutes (\d+)$/m.exec(readFileSync(join(root, file), "utf8"))?.[1];
  const minutes = declared ?? (tierOf(file) === "long" ? LONG_SUITE_MINUTES : undefined);
  return minutes === undefined ? {} : { timeoutMs: Number(minutes) * 60_000 };
}

function exclusivityOf(file: string): Pick<Suite, "isExclusive"> {
  return /^\/\/ @exclusive /m.test(readFileSync(join(root, file), "utf8"))
    ? { isExclusive: true }
    : {};
}

/** All suites, in start order. unit.ts runs the tests beside the code. */
export function allSuites(): TieredSuite[] {
  const files = readdirSync(join(root, "test"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(".test.ts"))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .sort();
  return [
    ...UNIT,
    ...[...unitShards("unit, slow", "extended", "--slow"), ...simulations()].map(cpuBound),
    ...files.map((file) => ({
      name: file,
      tier: tierOf(file),
      repeats: repeatsOf(file),
      ...timeoutOf(file),
      ...exclusivityOf(file),
      script: ["test/suite.ts", file],
    })),
  ];
}
