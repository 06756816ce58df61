/** Each product's own CLI over mTLS: one short command as a whole process, and a script of many. */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { bundlePrograms } from "../../test/harness/bundled-programs.ts";
import { goTools } from "../../test/harness/go-tools.ts";
import { minimalEnv, runCommand } from "../../test/harness/run-command.ts";
import { launcher, type ServerKind } from "../../test/harness/server-kind.ts";
import {
  type Benchmark,
  emptySamples,
  type Metric,
  type RunConfig,
  type Sample,
} from "../benchmark.ts";
import { type SecureTarget, startSecure, withTargets } from "../target.ts";

const COMMANDS = ["put k v", "get k", "lease grant 60", "member list"];
const STARTS_PER_RUN = 7;
const APPLY_MS = 200;
const PUTS = 1000;
const TIMEOUT_MS = 600_000;
const BARE_REQUEST = join(import.meta.dirname, "../bare-request.cjs");
const SCRIPTS: Readonly<Record<ServerKind, string>> = {
  etcd: `for i in $(seq ${PUTS}); do "$@" put k$i v || exit; done`,
  kvorum: `seq -f 'put k%g v' ${PUTS} | "$@" shell`,
};

interface Cli {
  readonly kind: ServerKind;
  readonly argv: readonly string[];
  readonly rootArgv: readonly string[];
  readonly bareArgv: readonly string[];
}

function toCli({ cluster, deployment, tlsFlags = [] }: SecureTarget, program: string[]): Cli {
  const url = `https://${cluster.members[0]!.endpoint}`;
  const { caFile, appFiles, rootFiles } = deployment;
  const urls = cluster.members.map(({ endpoint }) => `https://${endpoint}`);
  const root = [`--cacert=${caFile}`, `--cert=${rootFiles.certFile}`, `--key=${rootFiles.keyFile}`];
  return {
    kind: cluster.kind,
    argv: [...program, `--endpoints=${url}`, ...tlsFlags],
    rootArgv: [...program, `--endpoints=${urls.join()}`, ...root],
    bareArgv: [process.execPath, BARE_REQUEST, url, caFile, appFiles.certFile, appFiles.keyFile],
  };
}

async function run([program = "", ...args]: readonly string[]): Promise<string> {
  const options = { env: minimalEnv(), timeoutMs: TIMEOUT_MS };
  const { code, stdout, stderr } = await runCommand(program, args, options);
  if (code !== 0) throw new Error(`${program} ${args.join(" ")} exited with ${code}: ${stderr}`);
  return stdout;
}

async function time(argv: readonly string[]): Promise<Sample> {
  const startMs = performance.now();
  await run(argv);
  return { value: performance.now() - startMs };
}

async function measureCommand(clis: readonly Cli[], line: string, runs: number): Promise<Metric> {
  const [samples, base] = [emptySamples(), emptySamples()];
  // The first run fills the page cache and kvorumctl's code cache.
  for (const { argv } of clis) await time([...argv, ...line.split(" ")]);
  for (let round = 0; round < runs * STARTS_PER_RUN; round++) {
    for (const { kind, argv, bareArgv } of clis) {
      samples[kind].push(await time([...argv, ...line.split(" ")]));
      if (kind === "kvorum") base.kvorum.push(await time(bareArgv));
    }
  }
  const goals = [{ of: "value", atMost: 1.25, comparedWith: "base" }] as const;
  const title = `\`${line}\` as a process, mTLS`;
  return { title, unit: "ms", goals, samples, base, baseName: "bare Node.js request" };
}

/** Each round adds a learner that never starts, and times its removal. */
async function measureRemoval(clis: readonly Cli[], runs: number): Promise<Metric> {
  const samples = emptySamples();
  for (let round = 0; round < runs * STARTS_PER_RUN; round++) {
    for (const { kind, rootArgv } of clis) {
      const add = ["member", "add", "new", "--learner", "--peer-urls=https://127.0.0.1:1"];
      const [, id = ""] = (await run([...rootArgv, ...add])).split(/ +/);
      // An etcd member that has not applied the addition rejects the removal.
      await pause(APPLY_MS);
      samples[kind].push(await time([...rootArgv, "member", "remove", id]));
      // The next addition fails if the member that gets it has yet to apply this removal.
      await pause(APPLY_MS);
    }
  }
  const goals = [{ of: "value", atMost: 150, comparedWith: "unit" }] as const;
  return { title: "`member remove` as a process, mTLS", unit: "ms", goals, samples };
}

async function measureScript(clis: readonly Cli[], runs: number): Promise<Metric> {
  const samples = emptySamples();
  for (let round = 0; round < runs; round++) {
    for (const { kind, argv } of clis) {
      samples[kind].push(await time(["sh", "-c", SCRIPTS[kind], "sh", ...argv]));
    }
  }
  const title = `${PUTS} puts from a script, mTLS`;
  return { title, unit: "ms", goals: [{ of: "value", atMost: 0.2 }], samples };
}

async function measure({ runs }: RunConfig): Promise<Metric[]> {
  const tools = await goTools("etcdctl");
  if (tools.skip !== false) throw new Error(tools.skip);
  const launchers = process.env["KVORUM_TEST_PROGRAMS"] ?? (await bundlePrograms());
  const programs = { etcd: [tools.path.etcdctl], kvorum: launcher("kvorumctl", launchers) };
  return withTargets(startSecure, async (targets) => {
    const clis = targets.map((target) => toCli(target, programs[target.cluster.kind]));
    const metrics: Metric[] = [];
    for (const line of COMMANDS) metrics.push(await measureCommand(clis, line, runs));
    return [...metrics, await measureRemoval(clis, runs), await measureScript(clis, runs)];
  });
}

export const cliBenchmark: Benchmark = { name: "cli", isSlow: true, needsEtcd: true, run: measure };
