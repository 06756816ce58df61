/**
 * Hosts in network namespaces, on one bridge. The calling process is the operator's workstation, and must already run in
 * a private network namespace (see main.ts).
 */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readlinkSync, rmSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { Member } from "../harness/member.ts";
import {
  minimalEnv,
  runCommand,
  type RunOptions,
  type RunResult,
  startCommand,
} from "../harness/run-command.ts";
import { launcher, testEngine } from "../harness/server-kind.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

export const OPERATOR_ADDRESS = "10.0.0.254";
const COMMAND_TIMEOUT_MS = 180_000;
const RETRY_TIMEOUT_MS = 90_000;
export const LONG_WAIT = { timeoutMs: 120_000, intervalMs: 200 };

/** Returns the stdout of a command that must have succeeded. */
export function succeeded({ code, stdout, stderr }: RunResult, what: string): string {
  assert.equal(code, 0, `${what}:\n${stdout}${stderr}`);
  return stdout;
}

async function shell(script: string, prefix: readonly string[] = []): Promise<void> {
  const [program, ...args] = [...prefix, "sh", "-ec", script];
  succeeded(await runCommand(program, args), script);
}

export function createBridge(): Promise<void> {
  return shell(
    `ip link set lo up; ip link add name sw0 up type bridge; ip addr add ${OPERATOR_ADDRESS}/24 dev sw0`,
  );
}

export class Host {
  readonly name: string;
  address: string;
  /** The working directory of the host's commands. */
  readonly dir: string;
  readonly dataDir: string;
  readonly contextsFile: string;
  /** The daemon, once `start` has been called. */
  member: Member | undefined;
  /** The installed release, as the daemon's command line without flags. */
  daemon: readonly string[] = launcher("kvorum");
  /** Extra environment variables for every start of the daemon. */
  env: Readonly<Record<string, string>> = {};
  /** False from `start` until the test stops the daemon, or does something that is documented to stop it. */
  mayExit = true;
  /** Makes the current release write `auditLog`. A start from a configuration file needs it set there instead. */
  isAudited = false;
  /** The values of `--heartbeat-interval` and `--election-timeout`, if not the defaults. They are set like `auditLog`. */
  timeouts: Readonly<Record<string, number>> = {};
  readonly #pid: number;
  readonly #enter: readonly string[];

  private constructor(number: number, pid: number, dir: string) {
    this.name = `m${number}`;
    this.address = `10.0.0.${number}`;
    this.dir = dir;
    this.dataDir = join(dir, "data");
    this.contextsFile = join(dir, "kvorumctl/contexts.json");
    this.#pid = pid;
    this.#enter = ["nsenter", `--net=/proc/${pid}/ns/net`];
  }

  /** Creates the host mN at 10.0.0.N. */
  static async create(number: number, dir: string = makeTempDir(`m${number}`)): Promise<Host> {
    const { pid = 0 } = startCommand("unshare", ["--net", "sleep", "infinity"]);
    const namespaceOf = (process: number | "self") => readlinkSync(`/proc/${process}/ns/net`);
    await waitFor(() => namespaceOf(pid) !== namespaceOf("self"), "a network namespace");
    const host = new Host(number, pid, dir);
    await shell(`ip link add name v${number} up master sw0 type veth peer name e0 netns ${pid}`);
    await host.shell(`ip addr add ${host.address}/24 dev e0; ip link set e0 up; ip link set lo up`);
    return host;
  }

  get clientUrl(): string {
    return `https://${this.address}:2379`;
  }

  get peerUrl(): string {
    return `https://${this.address}:2380`;
  }

  get auditLog(): string {
    return join(this.dir, "audit.log");
  }

  /** False if an earlier release is installed. */
  get isCurrent(): boolean {
    return this.daemon.join() === launcher("kvorum").join();
  }

  /** The address that `renumber` assigns. A host alternates between 10.0.0.N and 10.0.0.10N. */
  get nextAddress(): string {
    return this.address.replace(/\d+$/, (last) => String((Number(last) + 100) % 200));
  }

  async renumber(): Promise<void> {
    const next = this.nextAddress;
    await this.shell(`ip addr del ${this.address}/24 dev e0; ip addr add ${next}/24 dev e0`);
    this.address = next;
  }

  /** Moves a network device of the operator to this host. */
  takeDevice(name: string): Promise<void> {
    return shell(`ip link set ${name} netns ${this.#pid}`);
  }

  shell(script: string): Promise<void> {
    return shell(script, this.#enter);
  }

  /** Existing data keeps its engine, which a restore may have chosen. */
  #engineVariable(): NodeJS.ProcessEnv {
    const hasData = existsSync(join(this.dataDir, "member"));
    return { ETCD_STORAGE_ENGINE: hasData ? undefined : testEngine() };
  }

  run(name: "kvorum" | "kvorumctl", args: readonly string[]): Promise<RunResult> {
    const command = name === "kvorum" ? this.daemon : launcher(name);
    const [program = "", ...rest] = [...this.#enter, ...command, ...args];
    const env = minimalEnv({ KVORUMCTL_CONTEXTS: this.contextsFile, ...this.#engineVariable() });
    return runCommand(program, rest, { env, cwd: this.dir, timeoutMs: COMMAND_TIMEOUT_MS });
  }

  /** Starts the daemon without waiting for it. `member.ready()` waits until it serves. */
  start(args: readonly string[], env: Record<string, string> = {}): Member {
    const { name, dataDir, dir: cwd } = this;
    const command = [...this.#enter, ...this.daemon, ...args];
    const usesFlags = !args.some((arg) => arg.startsWith("--config-file"));
    if (this.isAudited && this.isCurrent && usesFlags) command.push(`--audit-log=${this.auditLog}`);
    if (this.isCurrent && usesFlags) command.push("--scrub-interval=5s");
    const timeouts = Object.entries(this.timeouts).map(([flag, ms]) => `--${flag}=${ms}`);
    if (usesFlags) command.push(...timeouts);
    this.member = new Member({
      name,
      command,
      flags: {},
      clientPort: 2379,
      peerPort: 2380,
      dataDir,
      cwd,
    });
    Object.assign(this.member.env, this.#engineVariable(), this.env, env);
    this.member.spawn();
    this.mayExit = false;
    return this.member;
  }

  get isRunning(): boolean {
    return this.member?.running === true;
  }

  /** Throws if the daemon has exited without a reason. */
  checkNotExited(): void {
    if (this.mayExit || this.isRunning) return;
    throw new PermanentError(`${this.name} exited unexpectedly`);
  }

  /** Ends the daemon if it is running. */
  async stop(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    this.checkNotExited();
    this.mayExit = true;
    if (!this.isRunning) return;
    process.kill(this.member!.pid, signal);
    await this.member!.exited(COMMAND_TIMEOUT_MS);
  }

  /** Kills the daemon and deletes its data directory. */
  async wipe(): Promise<void> {
    await this.stop("SIGKILL");
    rmSync(this.dataDir, { recursive: true, force: true });
  }

  /** Like `wipe`, and also deletes what `kvorum init` has written. */
  async erase(): Promise<void> {
    await this.wipe();
    for (const name of readdirSync(this.dir)) rmSync(join(this.dir, name), { recursive: true });
  }
}

/** The operator's machine, with its own contexts. */
export class Workstation {
  readonly dir: string = makeTempDir("workstation");

  run(args: readonly string[], { input = "" }: Pick<RunOptions, "input"> = {}): Promise<RunResult> {
    const [program = "", ...rest] = [...launcher("kvorumctl"), ...args];
    const contexts = join(this.dir, "contexts.json");
    const env = minimalEnv({ KVORUMCTL_CONTEXTS: contexts, XDG_STATE_HOME: this.dir });
    return runCommand(program, rest, { env, input, cwd: this.dir, timeoutMs: COMMAND_TIMEOUT_MS });
  }

  /** Runs kvorumctl, which must succeed. */
  async out(...args: string[]): Promise<string> {
    return succeeded(await this.run(args), `kvorumctl ${args.join(" ")}`);
  }

  /** Reruns kvorumctl until it succeeds, as an operator does while the cluster recovers. */
  async retry(...args: string[]): Promise<string> {
    const attempt = async () => ({ stdout: await this.out(...args) });
    const options = { timeoutMs: RETRY_TIMEOUT_MS, intervalMs: 1000 };
    return (await waitFor(attempt, `kvorumctl ${args.join(" ")}`, options)).stdout;
  }

  async json<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.out(...args, "-o", "json")) as T;
  }
}
