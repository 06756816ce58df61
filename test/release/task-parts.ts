/** The parts that consist of the tasks of `pnpm test`. */
import { SCRIPTS } from "../../scripts/tasks.ts";
import { listChecks } from "../deploy/checks.ts";
import { INTERRUPTIONS } from "../deploy/migrate-interruptions.ts";
import { SCENARIOS as GOLDEN_SCENARIOS } from "../golden/all-scenarios.ts";
import { ETCD_VERSIONS } from "../migration/mixed-cluster.ts";
import { DISTURBANCES } from "../safeguards/disturbances.ts";
import { MUTATIONS } from "../sim/mutations/mutations.ts";
import { cpuBound, onRocksdb } from "../suites.ts";
import { SCENARIOS } from "../vm/scenarios.ts";
import { draw, type Part, type Scope, type Step } from "./step.ts";

export const VM_ARTIFACTS = "node_modules/.cache/release/artifacts";
const TASK_TIMEOUT_MS = 4 * 3_600_000;

/** Runs `pnpm test NAME FLAGS OPERANDS`. */
function task(name: string, flags = "", ...operands: string[]): Step {
  const [command = "", ...args] = `${name} ${flags}`.trim().split(" ");
  const program = SCRIPTS["test"]?.[command]?.programs[0];
  if (program === undefined) throw new Error(`scripts/tasks.ts has no test "${command}"`);
  const script = [...program, ...args, ...operands];
  return { name, script, isScript: true, timeoutMs: TASK_TIMEOUT_MS };
}

function seeded({ seed }: Scope, name: string, flags = ""): Step {
  return task(name, `--seed ${seed} ${flags}`);
}

function exclusive(step: Step): Step {
  return { ...step, isExclusive: true };
}

function size({ isFull, scale = 1 }: Scope, sampled: number, full: number): number {
  return (isFull ? full : sampled) * scale;
}

/** Outside of a full run, the steps alternate between the engines. */
function onEngines(scope: Scope, ...steps: Step[]): Step[] {
  return steps.flatMap((step, index) =>
    draw({ ...scope, seed: scope.seed + index }, [step, onRocksdb(step)]),
  );
}

function simulators(scope: Scope): Step[] {
  const simulate = (name: string, sampled: number, full: number): Step =>
    cpuBound(task(name, `--from ${scope.seed} --seeds ${size(scope, sampled, full)}`));
  return [
    simulate("sim", 20, 100),
    simulate("sim --write-ids", 20, 400),
    simulate("sim --bystanders", 100, 2000),
    simulate("sim-failover", 500, 5000),
    simulate("sim-recovery", 2, 10),
    simulate("sim-self-replacement", 6, 20),
    task("sim-mutations", "", ...draw(scope, MUTATIONS, 4).map(({ name }) => name)),
  ];
}

function differential(scope: Scope): Step[] {
  const diff = (name: string): Step => seeded(scope, name, `--seeds ${size(scope, 3, 3)}`);
  return [
    task("golden", "", ...draw(scope, GOLDEN_SCENARIOS, 4).map(({ name }) => name)),
    ...onEngines(scope, diff("diff")),
    ...["diff --json", "diff --transport", "diff --api v2"].map(diff),
    seeded(scope, "diff --access", `--calls 2000 --seeds ${size(scope, 4, 10)}`),
  ];
}

function storage(scope: Scope): Step[] {
  return onEngines(
    scope,
    task("kill", `--rounds ${size(scope, 4, 10)}`),
    seeded(scope, "corruption", `--flips ${size(scope, 20, 60)}`),
    seeded(scope, "undo", scope.isFull ? "" : "--edits 300 --undos 5"),
    task("backup", scope.isFull ? "" : "--keys 20000"),
    seeded(scope, "backup continuous"),
    seeded(scope, "schema", scope.isFull ? `--seeds ${size(scope, 1, 1)}` : "--one-in 3"),
  );
}

function hosts(scope: Scope): Step[] {
  const distant = task("distant", `--mib ${Math.min(size(scope, 32, 256), 1024)}`);
  return [
    exclusive(task("hosts lifecycle")),
    seeded(scope, "hosts failover", `--rounds ${Math.min(size(scope, 10, 100), 100)}`),
    ...onEngines(scope, seeded(scope, "hosts faults", `--minutes ${size(scope, 2, 6)}`)),
    ...draw(scope, [seeded(scope, "hosts progress"), distant]),
  ];
}

function migration(scope: Scope): Step[] {
  const version = scope.isFull ? "" : `--etcd ${draw(scope, ETCD_VERSIONS)[0]}`;
  const seeds = `--seeds ${Math.ceil((scope.scale ?? 1) / 5)} ${version}`;
  return [
    seeded(scope, "migration faults", seeds),
    ...draw(scope, [
      task("migration trip", version),
      seeded(scope, "migration requests", seeds),
      seeded(scope, "migration past", seeds),
      task("migration kubernetes", version),
      task("migration large", `--megabytes ${Math.min(size(scope, 50, 100), 1000)} ${version}`),
    ]),
  ];
}

function etcd(scope: Scope): Step[] {
  const traffic = ["EtcdHigh", "EtcdTrafficDeleteLeases", "KubernetesHigh", "KubernetesLow"];
  const scenario = `--run Exploratory/${draw(scope, traffic)[0]}/ClusterOfSize3`;
  const sample = `--seed ${scope.seed} --one-in 10`;
  const suite = (name: string, flags: string): Step =>
    task(`etcd --suite ${name}`, scope.isFull ? "" : flags);
  // Some of the e2e tests limit a watch's delay to 150 ms.
  return [
    suite("common", sample),
    exclusive(suite("e2e", sample)),
    exclusive(suite("robustness", scenario)),
  ];
}

function deploy(scope: Scope): Step[] {
  const checks = listChecks().map(({ name }) => name);
  const scenarios = (prefix: string): string[] =>
    // In one step, the scenarios build their image only once.
    scope.isFull ? [prefix] : checks.filter((name) => name.startsWith(prefix));
  const check = (filter: string, ...flags: string[]): Step => ({
    ...task("deploy", "", ...flags, filter),
    name: `deploy ${filter}`,
  });
  const cases = scope.isFull ? [] : ["--cases", draw(scope, INTERRUPTIONS).join("|")];
  return [
    ...draw(scope, [check("systemd"), check("ansible")]),
    ...draw(scope, [
      check("migrate"),
      check("interrupted rolling", ...cases),
      check("interrupted stopped", ...cases),
    ]),
    ...draw(scope, ["image", ...scenarios("kubeadm"), ...scenarios("helm")]).map((filter) =>
      check(filter),
    ),
    check("alerts"),
    check("dashboard"),
  ];
}

function soak(scope: Scope): Step[] {
  const churn = (minutes: number): Step => seeded(scope, "soak", `--minutes ${minutes}`);
  return scope.isFull
    ? [churn(60), onRocksdb(churn(20)), task("small-member")]
    : [churn(10), task("small-member", "--minutes 2")];
}

export function taskParts(scope: Scope): Part[] {
  const { isFull } = scope;
  const growth = (mib: number): Step => seeded(scope, `growth --limit-mib ${mib}`);
  const vm = SCENARIOS.map(({ name }) => task(`vm ${name}`, `--artifacts ${VM_ARTIFACTS}`));
  const serial = {
    // The longest part starts first.
    deploy: deploy(scope),
    storage: storage(scope),
    hosts: hosts(scope),
    clients: [task("clients", isFull ? "--full" : "")],
    upgrade: [task("upgrade", isFull ? "" : "--puts 200")],
    migration: migration(scope),
    etcd: etcd(scope),
    install: isFull ? [task("package"), task("platform")] : [task("package", "tarball")],
    soak: soak(scope).map(exclusive),
    growth: onEngines(scope, growth(512), ...(isFull ? [growth(2048)] : [])),
    safeguards: [
      task("safeguards", `--seed ${scope.seed}`, ...draw(scope, Object.keys(DISTURBANCES), 6)),
      {
        ...seeded(scope, "safeguards", `--combinations ${isFull ? "22 --compare-all" : 3}`),
        name: "safeguards --combinations",
      },
      ...(isFull ? [seeded(scope, "safeguards --filled")] : []),
    ].map(exclusive),
    ...(isFull && { vm: vm.map(exclusive) }),
  };
  return [
    { name: "simulators", steps: simulators(scope), isConcurrent: true },
    { name: "differential", steps: differential(scope), isConcurrent: true },
    ...Object.entries(serial).map(([name, steps]) => ({ name, steps })),
  ];
}
