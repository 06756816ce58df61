/** A directory in which an operator types commands, with a contexts file of its own. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { makeTempDir } from "./cleanup.ts";
import { Member } from "./member.ts";
import { minimalEnv, runCommand, type RunResult } from "./run-command.ts";
import { launcher } from "./server-kind.ts";

export class OperatorHost {
  readonly dir: string = makeTempDir("host");
  readonly contextsFile: string;
  /** The directory of the launchers for the next commands. Undefined for the current build. */
  bin: string | undefined;
  /** Replaces the daemon for the next members, for example with etcd. */
  program: readonly string[] | undefined;

  constructor(contextsName = "contexts.json") {
    this.contextsFile = join(this.dir, contextsName);
  }

  run(
    name: "kvorum" | "kvorumctl",
    args: readonly string[],
    input?: Uint8Array,
  ): Promise<RunResult> {
    const [program = "", ...rest] = [...launcher(name, this.bin), ...args];
    const env = minimalEnv({ KVORUMCTL_CONTEXTS: this.contextsFile });
    return runCommand(program, rest, {
      env,
      cwd: this.dir,
      timeoutMs: 60_000,
      ...(input && { input }),
    });
  }

  /** Runs a kvorumctl command that must succeed, with the current context. */
  async out(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run("kvorumctl", args);
    assert.equal(code, 0, `kvorumctl ${args.join(" ")}: ${stdout}${stderr}`);
    return stdout;
  }

  async json<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.out(...args, "-o", "json")) as T;
  }

  /** Starts a member with only these arguments, and does not wait. */
  spawnMember(name: string, args: readonly string[]): Member {
    const member = new Member({
      name,
      command: [...(this.program ?? launcher("kvorum", this.bin)), ...args],
      flags: {},
      clientPort: 0,
      peerPort: 0,
      dataDir: join(this.dir, name),
      cwd: this.dir,
    });
    // `kvorum init` has chosen the engine.
    member.env["ETCD_STORAGE_ENGINE"] = undefined;
    member.spawn();
    return member;
  }
}
