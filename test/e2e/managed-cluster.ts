/** A cluster created with `kvorum init` and invitations, operated through the context that init saved. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";
import { freePorts } from "../harness/free-ports.ts";
import { minimalEnv, runCommand, type RunResult, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

export class ManagedCluster {
  readonly dir: string = makeTempDir("managed");
  /** The client URLs, by member name. */
  readonly urls: Map<string, string> = new Map();
  readonly #options = {
    cwd: this.dir,
    env: minimalEnv({ KVORUMCTL_CONTEXTS: join(this.dir, "contexts.json") }),
  };
  readonly #args = new Map<string, readonly string[]>();
  readonly #running = new Map<string, ChildProcess>();

  /** Starts m1, which is the signer, m2 and m3. Each data directory is named after its member. */
  static async start(): Promise<ManagedCluster> {
    const cluster = new ManagedCluster();
    const init = ["init", "--name=m1", "--config-file=m1.yml", ...(await cluster.#hostFlags("m1"))];
    const { code, stderr } = await cluster.#run("kvorum", init);
    assert.equal(code, 0, stderr);
    cluster.#args.set("m1", ["--config-file=m1.yml"]);
    await cluster.startMember("m1");
    for (const name of ["m2", "m3"]) {
      const { token } = await cluster.json<{ token: string }>("member", "invite", "--name", name);
      cluster.#args.set(name, [`--join=${token}`, ...(await cluster.#hostFlags(name))]);
      await cluster.startMember(name);
      await waitFor(async () => !/true$/m.test(await cluster.out("member", "list")), "promotion");
    }
    return cluster;
  }

  async startMember(name: string, ...flags: string[]): Promise<void> {
    const [program = "", ...args] = [
      ...launcher("kvorum"),
      ...(this.#args.get(name) ?? []),
      ...flags,
    ];
    const child = startCommand(program, args, this.#options);
    this.#running.set(name, child);
    let log = "";
    child.stderr?.on("data", (chunk: Buffer) => (log += chunk.toString()));
    const isDone = (): boolean => log.includes("published local member") || child.exitCode !== null;
    await waitFor(isDone, `${name} to start`, { timeoutMs: 60_000 });
    assert.equal(child.exitCode, null, log);
  }

  async stopMember(name: string): Promise<void> {
    const child = this.#running.get(name);
    this.#running.delete(name);
    if (child?.kill("SIGKILL") === true) await once(child, "exit");
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.stopMember(name)));
  }

  ctl(...args: string[]): Promise<RunResult> {
    return this.#run("kvorumctl", args);
  }

  /** Runs a kvorumctl command that must succeed. */
  async out(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.ctl(...args);
    assert.equal(code, 0, `kvorumctl ${args.join(" ")}: ${stdout}${stderr}`);
    return stdout;
  }

  async json<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.out(...args, "-o", "json")) as T;
  }

  #run(name: "kvorum" | "kvorumctl", args: readonly string[]): Promise<RunResult> {
    const [program = "", ...rest] = [...launcher(name), ...args];
    return runCommand(program, rest, { ...this.#options, timeoutMs: 60_000 });
  }

  async #hostFlags(name: string): Promise<readonly string[]> {
    const [client, peer] = (await freePorts(2)).map((port) => `https://127.0.0.1:${port}`);
    this.urls.set(name, client ?? "");
    return [
      `--data-dir=${name}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
    ];
  }
}
