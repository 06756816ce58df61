/** The parts that consist of the suites of the three tiers. */
import { ROTATIONS } from "../failover/rotation.ts";
import { allSuites, onRocksdb } from "../suites.ts";
import { draw, type Part, type Scope, type Step } from "./step.ts";

/** These suites are short versions of a task, which runs in their place. */
export const REPLACED_BY_TASK: Readonly<Record<string, string>> = {
  "test/corruption/corruption.slow.test.ts": "corruption",
  "test/diff/access.slow.test.ts": "diff --access",
  "test/diff/json-bodies.slow.test.ts": "diff --json",
  "test/diff/short.slow.test.ts": "diff",
  "test/e2e/kill.slow.test.ts": "kill",
  "test/e2e/undo.slow.test.ts": "undo",
  "test/schema/requests.slow.test.ts": "schema",
  "test/soak/soak.long.test.ts": "soak",
  simulation: "sim",
  "simulation, more seeds": "sim",
  "simulation, write IDs": "sim --write-ids",
  "simulation, recovery": "sim-recovery",
  "simulation, self-replacement": "sim-self-replacement",
};

/** The release tests run one in this many of the long suites. */
export const LONG_PERIOD = 12;

const FAILOVER_MATRIX = "test/failover/matrix.long.test.ts";
const ROTATED_BY_SEED = [
  "test/failover/etcd.long.test.ts",
  "test/failover/earlier-clients.long.test.ts",
];
/** These draw their steps from the seed, and always run. */
const MODEL_SUITES = [
  "test/backup/model.long.test.ts",
  "test/linearizability/write-ids.long.test.ts",
  "test/procedures/procedures.long.test.ts",
];
/** These test the files that a release publishes, so they always run. */
const ARTIFACT_SUITES = /^test\/(package\/(archive|publish|system-package)|docs\/site)\./;
/** These run on RocksDB in addition to the suites that CI repeats on it. */
const FAULT_SUITES =
  /^test\/(failover\/(?!etcd|matrix)|linearizability\/|soak\/soak\.|e2e\/(failover|leader-step-down|paused-member|split-brain)\.)/;

function longSteps(suites: readonly Step[], scope: Scope): Step[] {
  const drawn = draw(scope, suites, LONG_PERIOD);
  const isDrawn = (suite: Step): boolean =>
    ARTIFACT_SUITES.test(suite.name) || drawn.includes(suite);
  const matrix = suites.find(({ name }) => name === FAILOVER_MATRIX)!;
  const models = suites.filter(({ name }) => MODEL_SUITES.includes(name));
  return [
    ...draw(scope, [...Array(ROTATIONS).keys()]).map((rotation) => ({
      ...matrix,
      name: `${matrix.name} (rotation ${rotation})`,
      env: { SEED: String(rotation) },
    })),
    // These take the longest, so they start first.
    ...models.map((suite) => ({ ...suite, env: { SEED: String(scope.seed) } })),
    ...suites
      .filter((suite) => suite !== matrix && !models.includes(suite) && isDrawn(suite))
      .map((suite) =>
        ROTATED_BY_SEED.includes(suite.name)
          ? { ...suite, env: { SEED: String(scope.seed) } }
          : suite,
      ),
  ];
}

export function suiteParts(scope: Scope): Part[] {
  const unitFlags = [`--seed=${scope.seed}`, ...(scope.isFull ? [] : ["--few-cases"])];
  const suites = allSuites()
    .filter(({ name }) => !(name in REPLACED_BY_TASK))
    .map((suite) =>
      suite.script[0] === "test/unit.ts"
        ? { ...suite, script: [...suite.script, ...unitFlags] }
        : suite,
    );
  const inTier = (name: string): Step[] => suites.filter(({ tier }) => tier === name);
  const storage = suites.filter(({ repeats }) => repeats?.includes("rocksdb"));
  const faults = suites.filter(({ name }) => FAULT_SUITES.test(name));
  return [
    { name: "core", steps: inTier("core") },
    { name: "extended", steps: inTier("extended") },
    { name: "long", steps: longSteps(inTier("long"), scope) },
    { name: "rocksdb", steps: [...draw(scope, faults), ...storage].map(onRocksdb) },
  ].map((part) => ({ ...part, isConcurrent: true }));
}
