/** A directory that stands in for a host on which an operator runs `kvorum init`. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "./cleanup.ts";
import { freePorts } from "./free-ports.ts";
import { minimalEnv, runCommand, type RunResult, startCommand } from "./run-command.ts";
import { launcher } from "./server-kind.ts";
import { waitFor } from "./wait-for.ts";

export class InitHost {
  readonly dir: string = makeTempDir("init");
  readonly dataDir: string = join(this.dir, "lib/data");
  readonly configFile: string = join(this.dir, "etc/kvorum.conf.yml");
  readonly contextsFile: string = join(this.dir, "home/contexts.json");
  readonly clientPort: number;
  /** The command line of `kvorum init`, without the binary. */
  readonly initArgs: readonly string[];
  readonly #env = minimalEnv({ KVORUMCTL_CONTEXTS: this.contextsFile });

  private constructor([clientPort = 0, peerPort = 0]: readonly number[]) {
    this.clientPort = clientPort;
    this.initArgs = [
      "init",
      "--name=m1",
      "--advertise-address=127.0.0.1",
      `--client-port=${clientPort}`,
      `--peer-port=${peerPort}`,
      `--data-dir=${this.dataDir}`,
      `--config-file=${this.configFile}`,
      `--contexts-file=${this.contextsFile}`,
    ];
  }

  static async create(): Promise<InitHost> {
    return new InitHost(await freePorts(2));
  }

  run(name: "kvorum" | "kvorumctl", args: readonly string[]): Promise<RunResult> {
    const [program = "", ...rest] = launcher(name);
    return runCommand(program, [...rest, ...args], { env: this.#env, cwd: this.dir });
  }

  init(...args: string[]): Promise<RunResult> {
    return this.run("kvorum", [...this.initArgs, ...args]);
  }

  /** Runs kvorumctl with the current context. It must succeed. */
  async ctl(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run("kvorumctl", args);
    assert.equal(code, 0, `kvorumctl ${args.join(" ")}: ${stdout}${stderr}`);
    return stdout;
  }

  /** Calls `use` while a member started with these arguments is serving. */
  async withMember(args: readonly string[], use: () => Promise<void>): Promise<void> {
    const [program = "", ...rest] = launcher("kvorum");
    const child = startCommand(program, [...rest, ...args], { env: this.#env, cwd: this.dir });
    const exited = once(child, "exit");
    let log = "";
    child.stderr?.on("data", (chunk: Buffer) => (log += chunk.toString()));
    try {
      await waitFor(
        () => log.includes("published local member") || child.exitCode !== null,
        "the member to start",
      );
      assert.equal(child.exitCode, null, log);
      await use();
    } finally {
      child.kill();
      await exited;
    }
  }

  /** Returns every path on the host, with the contents of the files. */
  files(): Record<string, string> {
    const read = (path: string): string =>
      statSync(path).isFile() ? readFileSync(path, "latin1") : "";
    const names = readdirSync(this.dir, { recursive: true, encoding: "utf8" });
    return Object.fromEntries(names.map((name) => [name, read(join(this.dir, name))]));
  }
}
