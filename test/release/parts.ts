/** Lists what a release must pass. A part is a row of the report, and a step is one process. */
import { SCRIPTS } from "../../scripts/tasks.ts";
import { NODE_MAJORS, SHIPPED_MAJOR } from "../harness/node-releases.ts";
import type { Suite } from "../harness/suite-process.ts";
import { allSuites, onRocksdb, type TieredSuite, TIERS, UNIT } from "../suites.ts";
import { SCENARIOS } from "../vm/scenarios.ts";

/** Its name identifies its result between runs, so it contains neither the seed nor the scale. */
export interface Step extends Suite {
  /** The Node.js release, if it is not the archive's. */
  readonly nodeMajor?: number;
}

export interface Part {
  readonly name: string;
  readonly steps: readonly Step[];
  /** Set if its steps may run beside each other. The others saturate the host, or use fixed names. */
  readonly isConcurrent?: true;
}

export const VM_ARTIFACTS = "node_modules/.cache/release/artifacts";
const TASK_TIMEOUT_MS = 4 * 3_600_000;

/** These run on RocksDB in addition to the suites that CI repeats on it. */
const FAULT_SUITES =
  /^test\/(failover\/(?!etcd)|linearizability\/|soak\/soak\.|e2e\/(failover|leader-step-down|paused-member|split-brain)\.)/;

/** Each selects checks of `pnpm test deploy`. Those that build the same image share a step. */
const DEPLOY_FILTERS = [
  "systemd",
  "ansible",
  "migrate",
  "interrupted rolling",
  "interrupted stopped",
  "image",
  "kubeadm",
  "helm",
  "alerts",
  "dashboard",
];

/** Runs `pnpm test NAME FLAGS`. */
function task(name: string, flags = ""): Step {
  const [command = "", ...args] = `${name} ${flags}`.trim().split(" ");
  const program = SCRIPTS["test"]?.[command]?.programs[0];
  if (program === undefined) throw new Error(`scripts/tasks.ts has no test "${command}"`);
  return { name, script: [...program, ...args], isScript: true, timeoutMs: TASK_TIMEOUT_MS };
}

function deploy(filter: string): Step {
  const step = task("deploy");
  return { ...step, name: `deploy ${filter}`, script: [...step.script, filter] };
}

const onBothEngines = (...steps: Step[]): Step[] => [...steps, ...steps.map(onRocksdb)];

function onOtherRuntimes(suites: readonly TieredSuite[]): Step[] {
  const repeated = suites.filter(({ repeats }) => repeats?.some((kind) => kind !== "rocksdb"));
  return NODE_MAJORS.filter((major) => major !== SHIPPED_MAJOR).flatMap((nodeMajor) =>
    [...(nodeMajor === NODE_MAJORS.at(-1) ? UNIT : []), ...repeated].map((suite) => ({
      ...suite,
      name: `${suite.name} (Node ${nodeMajor})`,
      nodeMajor,
    })),
  );
}

function suiteParts(seed: number): Part[] {
  const suites = allSuites().map((suite) =>
    suite.script[0] === "test/unit.ts"
      ? { ...suite, script: [...suite.script, `--seed=${seed}`] }
      : suite,
  );
  const usesEngine = ({ name, repeats }: TieredSuite): boolean =>
    repeats?.includes("rocksdb") === true || FAULT_SUITES.test(name);
  return [
    ...TIERS.map((name) => ({ name, steps: suites.filter(({ tier }) => tier === name) })),
    { name: "rocksdb", steps: suites.filter(usesEngine).map(onRocksdb) },
    { name: "runtimes", steps: onOtherRuntimes(suites) },
  ].map((part) => ({ ...part, isConcurrent: true }));
}

/** `scale` multiplies the work of the randomized steps. */
export function listParts(seed: number, scale = 1): Part[] {
  const seeded = (name: string, flags = ""): Step => task(name, `--seed ${seed} ${flags}`);
  const simulate = (name: string, seeds: number): Step =>
    task(name, `--from ${seed} --seeds ${seeds * scale}`);
  const serial = {
    storage: onBothEngines(
      task("kill", `--rounds ${10 * scale}`),
      seeded("corruption", `--flips ${60 * scale}`),
      seeded("undo"),
      task("backup"),
      seeded("backup continuous"),
    ),
    hosts: [
      task("hosts lifecycle"),
      seeded("hosts progress"),
      ...onBothEngines(seeded("hosts faults", `--minutes ${6 * scale}`)),
      task("distant", `--mib ${Math.min(256 * scale, 1024)}`),
    ],
    upgrade: [task("upgrade")],
    migration: [
      task("migration trip"),
      ...["faults", "requests", "past"].map((name) =>
        seeded(`migration ${name}`, `--seeds ${Math.ceil(scale / 5)}`),
      ),
      task("migration kubernetes"),
      task("migration large", `--megabytes ${Math.min(100 * scale, 1000)}`),
    ],
    differential: [
      ...["diff", "diff --json", "diff --transport", "diff --api v2"].map((name) =>
        seeded(name, `--seeds ${3 * scale}`),
      ),
      task("golden"),
    ],
    etcd: ["common", "e2e", "robustness"].map((suite) => task(`etcd --suite ${suite}`)),
    install: [task("package"), task("platform")],
    deploy: DEPLOY_FILTERS.map(deploy),
    soak: [
      seeded("soak", "--minutes 60"),
      onRocksdb(seeded("soak", "--minutes 20")),
      task("small-member"),
    ],
    growth: onBothEngines(seeded("growth --limit-mib 512"), seeded("growth --limit-mib 2048")),
    vm: SCENARIOS.map(({ name }) => task(`vm ${name}`, `--artifacts ${VM_ARTIFACTS}`)),
  };
  const simulators = [
    simulate("sim", 100),
    simulate("sim-recovery", 10),
    simulate("sim-self-replacement", 20),
    task("sim-mutations"),
  ];
  return [
    ...suiteParts(seed),
    { name: "simulators", steps: simulators, isConcurrent: true },
    ...Object.entries(serial).map(([name, steps]) => ({ name, steps })),
  ];
}

/** Each word is the name of a part, or else a part of a step's name. Without words, everything is selected. */
export function selectParts(parts: readonly Part[], words: readonly string[]): readonly Part[] {
  if (words.length === 0) return parts;
  const all = parts.flatMap(({ steps }) => steps);
  const selected = words.flatMap((word) => {
    const part = parts.find(({ name }) => name === word);
    const steps = part?.steps ?? all.filter(({ name }) => name.includes(word));
    if (steps.length > 0) return steps;
    const names = parts.map(({ name }) => name).join(", ");
    throw new Error(`no part or step matches "${word}"; the parts are ${names}`);
  });
  return parts
    .map((part) => ({ ...part, steps: part.steps.filter((step) => selected.includes(step)) }))
    .filter(({ steps }) => steps.length > 0);
}
