/** Runs a scenario with one combination of CLI and server, and records the output. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { launcher, type ServerKind } from "../harness/server-kind.ts";
import { helpStructure } from "../harness/help-structure.ts";
import { Placeholders } from "./placeholders.ts";
import { normalize } from "./normalize.ts";
import { type Outcome, runInProcess, RunningProcess, runProcess } from "./programs.ts";
import { protoText } from "./proto-text.ts";
import { type CommandLine, type Invocation, parseCommandLine } from "./scenario.ts";
import type { Action, Replacements, Scenario, Step } from "./scenario.ts";

export interface Combination {
  readonly ctl: "etcdctl" | "kvorumctl";
  readonly server: ServerKind;
  /** Runs kvorumctl in-process wherever that makes no difference. */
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
function marked(text: string, mark: string): string {
  if (text === "") return "";
  const lines = text.replace(/\n$/, "").split("\n");
  const open = text.endsWith("\n") ? "" : "\\\n";
  return `${lines.map((line) => `${mark}${line === "" ? "" : ` ${line}`}`).join("\n")}\n${open}`;
}

function isProtobuf({ args, env }: CommandLine): boolean {
  return args.some((word) => word.endsWith("protobuf")) || env["ETCDCTL_WRITE_OUT"] === "protobuf";
}

/** Starts a cluster whose member IDs all have 16 hex digits, so that table widths match across runs. */
async function startCluster(kind: ServerKind, size: number): Promise<Cluster> {
  for (;;) {
    const cluster = await Cluster.start({ size, kind });
    const ids = await Promise.all(cluster.members.map((member) => cluster.statusOf(member)));
    if (ids.every(({ id }) => BigInt(id).toString(16).length === ID_DIGITS)) return cluster;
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
    { running: RunningProcess; run: string; same: Replacements }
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
    else await this.#act(step);
  }

  #commandLine(run: string): CommandLine {
    const { env, args } = parseCommandLine(run);
    const fill = (text: string): string => this.#placeholders.expand(text);
    const isBare = this.#scenario.bare === true || this.#scenario.members === 0;
    const at = isBare || run.includes("--endpoints") ? [] : [`--endpoints=${fill("{endpoint}")}`];
    const timeouts = isBare || run.includes("-timeout=") ? [] : LONG_TIMEOUTS;
    const filled = Object.entries(env).map(([name, value]) => [name, fill(value)]);
    return { env: Object.fromEntries(filled), args: [...at, ...timeouts, ...args.map(fill)] };
  }

  async #invoke(invocation: Invocation): Promise<void> {
    const { run, pty, same } = invocation;
    const command = this.#commandLine(run);
    const input =
      invocation.input === undefined ? undefined : this.#placeholders.expand(invocation.input);
    const isInProcess =
      this.#combination.inProcess === true && pty !== true && invocation.process !== true;
    const outcome = isInProcess
      ? await runInProcess(command, input)
      : await runProcess(this.#program, command, { input, pty, cwd: this.#directory });
    this.#captureIds(invocation, outcome.stdout.toString());
    const typed = input === undefined ? "" : ` <<< ${JSON.stringify(invocation.input)}`;
    this.#write(`${pty === true ? "pty" : ""}$ ${run}${typed}`, command, outcome, {
      same: same ?? [],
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

  #write(
    title: string,
    command: CommandLine,
    { stdout, stderr, exit }: Outcome,
    { same, isSorted }: { same: Replacements; isSorted: boolean },
  ): void {
    const isMessage = isProtobuf(command) && (exit === 0 || typeof exit === "string");
    const raw = isMessage ? `${protoText(stdout)}\n` : stdout.toString();
    const normalized = (text: string): string => {
      const comparable = this.#scenario.kvorumctlOnly === true ? text : helpStructure(text);
      const normal = normalize(comparable, this.#placeholders, same);
      return isSorted ? normal.split("\n").toSorted().join("\n").replace(/^\n/, "") : normal;
    };
    const end = exit === 0 ? "" : `exit ${exit}\n`;
    const text = marked(normalized(raw), "|") + marked(normalized(stderr.toString()), "!") + end;
    // A title must be a single line in the golden file.
    this.entries.push({ title: title.replaceAll("\n", String.raw`\n`), text });
  }

  async #act(action: Action): Promise<void> {
    if ("begin" in action) {
      const { begin, run, pty, same = [] } = action;
      const options = { pty, cwd: this.#directory };
      const running = new RunningProcess(this.#program, this.#commandLine(run), options);
      this.#running.set(begin, { running, run: `${pty === true ? "pty" : ""}$ ${run} &`, same });
    } else if ("file" in action) {
      this.#writeFile(action);
    } else if ("type" in action) {
      this.#named(action.type).running.type(this.#placeholders.expand(action.text));
    } else if ("until" in action) {
      await this.#named(action.until).running.waitForOutput(action.shows);
    } else {
      await this.#end(action.end, action.signal);
    }
  }

  #named(name: string): { running: RunningProcess; run: string; same: Replacements } {
    const found = this.#running.get(name);
    if (found === undefined) throw new Error(`no background command is named ${name}`);
    return found;
  }

  async #end(name: string, signal: NodeJS.Signals | undefined): Promise<void> {
    const { running, run, same } = this.#named(name);
    if (signal === undefined) running.endInput();
    else running.signal(signal);
    const outcome = await running.outcome();
    this.#running.delete(name);
    this.#write(run, parseCommandLine(run), outcome, { same, isSorted: false });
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

async function programOf(scenario: Scenario, { ctl }: Combination): Promise<readonly string[]> {
  if (ctl === "kvorumctl") return launcher(ctl);
  const tools = await goTools("etcdctl", "etcdutl");
  if (tools.skip !== false) throw new Error(tools.skip);
  return [scenario.utl === true ? tools.path.etcdutl : tools.path.etcdctl];
}

export async function runScenario(
  scenario: Scenario,
  combination: Combination,
): Promise<readonly Entry[]> {
  const session = new Session(scenario, combination, await programOf(scenario, combination));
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
