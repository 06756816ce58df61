/** Runs a scenario with one combination of CLI and server, and records the output. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { createClient } from "@kvorum/client";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { launcher, type ServerKind } from "../harness/server-kind.ts";
import { toHelpStructure } from "../harness/help-structure.ts";
import { waitFor } from "../harness/wait-for.ts";
import { DROP_IN_RUNS } from "./differences.ts";
import { Placeholders } from "./placeholders.ts";
import { normalize } from "./normalize.ts";
import {
  dropInEtcdctl,
  type Outcome,
  runInProcess,
  RunningProcess,
  runProcess,
} from "./programs.ts";
import { formatProto } from "./proto-text.ts";
import {
  type CommandLine,
  type Invocation,
  parseCommandLine,
  type Action,
  type Replacements,
  type Scenario,
  type Step,
} from "./scenario.ts";

export interface Combination {
  readonly ctl: "etcdctl" | "kvorumctl";
  readonly server: ServerKind;
  /** Runs kvorumctl in-process, except for invocations that set `pty` or `process` and for background commands. */
  readonly inProcess?: boolean;
}

/** An invocation and its recorded output. */
export interface Entry {
  readonly title: string;
  readonly text: string;
}

const ID_DIGITS = 16;
/** On a busy host, a command may exceed the default timeouts, which allow only two seconds for authentication. */
const LONG_TIMEOUTS = ["--command-timeout=30s", "--dial-timeout=30s"];

/** Prefixes each line to distinguish stdout from stderr. `\` marks a missing final newline. */
function prefixLines(text: string, mark: string): string {
  if (text === "") return "";
  const lines = text.replace(/\n$/, "").split("\n");
  const noNewlineMark = text.endsWith("\n") ? "" : "\\\n";
  return `${lines.map((line) => `${mark}${line === "" ? "" : ` ${line}`}`).join("\n")}\n${noNewlineMark}`;
}

function isProtobuf({ args, env }: CommandLine): boolean {
  return args.some((word) => word.endsWith("protobuf")) || env["ETCDCTL_WRITE_OUT"] === "protobuf";
}

/** etcd raises a new member's storage version in the background, after it has begun to serve. */
async function waitForStorageVersion(endpoint: string): Promise<void> {
  const client = createClient({ endpoints: [endpoint] });
  try {
    await waitFor(async () => {
      const { version, storageVersion } = await client.maintenance.status(endpoint);
      return storageVersion === version.replace(/\d+$/, "0");
    }, `the storage version of ${endpoint}`);
  } finally {
    client.close();
  }
}

/** Starts a cluster whose member IDs all have 16 hex digits, so that table widths match across runs. */
async function startCluster(kind: ServerKind, size: number): Promise<Cluster> {
  for (;;) {
    const cluster = await Cluster.start({ size, kind });
    const ids = await Promise.all(cluster.members.map((member) => cluster.statusOf(member)));
    if (ids.every(({ id }) => BigInt(id).toString(16).length === ID_DIGITS)) {
      await Promise.all(cluster.members.map(({ endpoint }) => waitForStorageVersion(endpoint)));
      return cluster;
    }
    await cluster.dispose();
  }
}

class Session {
  readonly entries: Entry[] = [];
  readonly #scenario: Scenario;
  readonly #combination: Combination;
  readonly #program: readonly string[];
  readonly #placeholders = new Placeholders();
  readonly #directory = makeTempDir("golden");
  readonly #running = new Map<
    string,
    { running: RunningProcess; run: string; masks: Replacements }
  >();

  constructor(scenario: Scenario, combination: Combination, program: readonly string[]) {
    this.#scenario = scenario;
    this.#combination = combination;
    this.#program = program;
    this.#placeholders.set("dir", this.#directory);
  }

  /** Records the members' IDs and addresses as placeholders. The names without a suffix refer to the leader. */
  async registerCluster(cluster: Cluster): Promise<void> {
    const leader = await cluster.leader();
    const others = cluster.members.filter((member) => member !== leader);
    for (const [i, member] of [leader, ...others].entries()) {
      const suffix = i === 0 ? "" : String(i);
      this.#placeholders.set(`endpoint${suffix}`, member.endpoint);
      this.#placeholders.set(`peer${suffix}`, member.peerUrl);
      const { id } = await cluster.statusOf(member);
      this.#placeholders.setId(`member${suffix}`, BigInt(id));
      this.#placeholders.set(`name${suffix}`, member.name);
    }
    const list = await cluster.clientOf(leader).cluster.memberList({});
    this.#placeholders.setId("cluster", BigInt(list.header.cluster_id));
  }

  async step(step: Step): Promise<void> {
    if (typeof step === "string") await this.#invoke({ run: step });
    else if ("run" in step && !("begin" in step)) await this.#invoke(step);
    else await this.#runAction(step);
  }

  #commandLine(run: string): CommandLine {
    const { env, args } = parseCommandLine(run);
    const expand = (text: string): string => this.#placeholders.expand(text);
    const omitsDefaults = this.#scenario.omitEndpoints === true || this.#scenario.members === 0;
    const endpointArgs =
      omitsDefaults || run.includes("--endpoints") ? [] : [`--endpoints=${expand("{endpoint}")}`];
    const timeouts = omitsDefaults || run.includes("-timeout=") ? [] : LONG_TIMEOUTS;
    const expandedEnv = Object.entries(env).map(([name, value]) => [name, expand(value)]);
    return {
      env: Object.fromEntries(expandedEnv),
      args: [...endpointArgs, ...timeouts, ...args.map(expand)],
    };
  }

  async #invoke(invocation: Invocation): Promise<void> {
    const { run, pty, masks } = invocation;
    const command = this.#commandLine(run);
    const input =
      invocation.input === undefined ? undefined : this.#placeholders.expand(invocation.input);
    const isInProcess =
      this.#combination.inProcess === true && pty !== true && invocation.process !== true;
    const isDropIn =
      this.#combination.ctl === "kvorumctl" &&
      (this.#scenario.isDropIn === true || DROP_IN_RUNS.has(run));
    const outcome = isInProcess
      ? await runInProcess(command, input, isDropIn ? "etcdctl" : undefined)
      : await runProcess(isDropIn ? dropInEtcdctl() : this.#program, command, {
          input,
          pty,
          cwd: this.#directory,
        });
    this.#captureIds(invocation, outcome.stdout.toString());
    const inputSuffix = input === undefined ? "" : ` <<< ${JSON.stringify(invocation.input)}`;
    this.#record(`${pty === true ? "pty" : ""}$ ${run}${inputSuffix}`, command, outcome, {
      masks: masks ?? [],
      isSorted: invocation.sorted === true,
    });
  }

  #captureIds({ run, lease, newMember }: Invocation, stdout: string): void {
    const capture = (name: string, pattern: RegExp): void => {
      const found = pattern.exec(stdout)?.groups;
      if (found === undefined) throw new Error(`${run} did not print ${name}: ${stdout}`);
      this.#placeholders.setId(name, BigInt(found["decimal"] ?? `0x${found["hex"]}`));
    };
    if (lease !== undefined) capture(lease, /lease (?<hex>\w+)|"ID"(?: : |:)(?<decimal>\d+)/);
    if (newMember !== undefined) capture(newMember, /Member +(?<hex>\w+) added/);
  }

  #record(
    title: string,
    command: CommandLine,
    { stdout, stderr, exit }: Outcome,
    { masks, isSorted }: { masks: Replacements; isSorted: boolean },
  ): void {
    const isMessage = isProtobuf(command) && (exit === 0 || typeof exit === "string");
    const raw = isMessage ? `${formatProto(stdout)}\n` : stdout.toString();
    const normalizeOutput = (text: string): string => {
      const comparable = this.#scenario.kvorumctlOnly === true ? text : toHelpStructure(text);
      const masked = normalize(comparable, this.#placeholders, masks);
      return isSorted ? masked.split("\n").toSorted().join("\n").replace(/^\n/, "") : masked;
    };
    const end = exit === 0 ? "" : `exit ${exit}\n`;
    const text =
      prefixLines(normalizeOutput(raw), "|") +
      prefixLines(normalizeOutput(stderr.toString()), "!") +
      end;
    // A title must be a single line in the golden file.
    this.entries.push({ title: title.replaceAll("\n", String.raw`\n`), text });
  }

  async #runAction(action: Action): Promise<void> {
    if ("begin" in action) {
      const { begin, run, pty, masks = [] } = action;
      const options = { pty, cwd: this.#directory };
      const running = new RunningProcess(this.#program, this.#commandLine(run), options);
      this.#running.set(begin, { running, run: `${pty === true ? "pty" : ""}$ ${run} &`, masks });
    } else if ("file" in action) {
      this.#writeFile(action);
    } else if ("type" in action) {
      this.#getRunning(action.type).running.type(this.#placeholders.expand(action.text));
    } else if ("until" in action) {
      await this.#getRunning(action.until).running.waitForOutput(action.matches);
    } else {
      await this.#end(action.end, action.signal);
    }
  }

  #getRunning(name: string): { running: RunningProcess; run: string; masks: Replacements } {
    const found = this.#running.get(name);
    if (found === undefined) throw new Error(`no background command is named ${name}`);
    return found;
  }

  async #end(name: string, signal: NodeJS.Signals | undefined): Promise<void> {
    const { running, run, masks } = this.#getRunning(name);
    if (signal === undefined) running.endInput();
    else running.signal(signal);
    const outcome = await running.outcome();
    this.#running.delete(name);
    this.#record(run, parseCommandLine(run), outcome, { masks, isSorted: false });
  }

  #writeFile({ file, text, from }: Extract<Action, { file: string }>): void {
    const target = join(this.#directory, file);
    mkdirSync(dirname(target), { recursive: true });
    if (from === undefined) return writeFileSync(target, text ?? "");
    const stored = readFileSync(from);
    return writeFileSync(target, from.endsWith(".gz") ? gunzipSync(stored) : stored);
  }

  /** Kills the remaining background commands. */
  async close(): Promise<void> {
    for (const { running } of this.#running.values()) {
      running.signal("SIGKILL");
      await running.outcome();
    }
  }
}

async function resolveProgram(
  scenario: Scenario,
  { ctl }: Combination,
): Promise<readonly string[]> {
  if (ctl === "kvorumctl") return launcher(ctl);
  const tools = await goTools("etcdctl", "etcdutl");
  if (tools.skip !== false) throw new Error(tools.skip);
  return [scenario.usesEtcdutl === true ? tools.path.etcdutl : tools.path.etcdctl];
}

export async function runScenario(
  scenario: Scenario,
  combination: Combination,
): Promise<readonly Entry[]> {
  const session = new Session(scenario, combination, await resolveProgram(scenario, combination));
  const cluster =
    scenario.members === 0 ? undefined : await startCluster(combination.server, scenario.members);
  try {
    if (cluster !== undefined) await session.registerCluster(cluster);
    for (const step of scenario.steps) await session.step(step);
    return session.entries;
  } finally {
    await session.close();
    await cluster?.dispose();
  }
}
