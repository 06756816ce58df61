/** A directory that stands in for a host on which an operator runs `kvorum init`. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "./free-ports.ts";
import { OperatorHost } from "./operator-host.ts";
import type { RunResult } from "./run-command.ts";

export class InitHost extends OperatorHost {
  readonly dataDir: string = join(this.dir, "lib/data");
  readonly configFile: string = join(this.dir, "etc/kvorum.conf.yml");
  readonly clientPort: number;
  /** The command line of `kvorum init`, without the binary. */
  readonly initArgs: readonly string[];

  private constructor([clientPort = 0, peerPort = 0]: readonly number[]) {
    super("home/contexts.json");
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

  init(...args: string[]): Promise<RunResult> {
    return this.run("kvorum", [...this.initArgs, ...args]);
  }

  /** Runs kvorumctl with the current context. It must succeed. */
  ctl(...args: string[]): Promise<string> {
    return this.out(...args);
  }

  /** Calls `use` while a member started with these arguments is serving. */
  async withMember(args: readonly string[], use: () => Promise<void>): Promise<void> {
    const member = this.spawnMember("m1", args);
    try {
      await member.waitForLog("published local member");
      await use();
    } finally {
      if (member.running) await member.stop();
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
