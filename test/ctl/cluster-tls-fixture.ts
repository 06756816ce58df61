/** A plaintext cluster on this host, and an operator with contexts of its own, for the tests of `cluster tls`. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { minimalEnv, runCommand, type RunResult } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

export const ALLOW = "cluster tls allow";
export const REQUIRE = "cluster tls require --observe=0";
export const OFF = "cluster tls off";

export class Operator {
  readonly #dir: string;
  readonly #connection: string;

  constructor(dir: string, connection: string) {
    this.#dir = dir;
    this.#connection = connection;
  }

  /** Spaces separate the words of `line`. */
  run(line: string, ...rest: string[]): Promise<RunResult> {
    const [program = "", ...args] = launcher("kvorumctl");
    const env = minimalEnv({
      KVORUMCTL_CONTEXTS: join(this.#dir, "contexts.json"),
      XDG_STATE_HOME: this.#dir,
    });
    const words = [...args, this.#connection, ...line.split(" "), ...rest];
    return runCommand(program, words, { env, cwd: this.#dir, timeoutMs: 120_000 });
  }

  async out(line: string, ...rest: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(line, ...rest);
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Repeats a command that needs all links to be up. */
  eventually(line: string): Promise<string> {
    return waitFor(() => this.out(line), line, { timeoutMs: 60_000 });
  }

  async fails(reason: RegExp, line: string, ...rest: string[]): Promise<void> {
    const { code, stdout, stderr } = await this.run(line, ...rest);
    assert.match(stdout + stderr, reason);
    assert.notEqual(code, 0);
  }
}

export async function startPlaintextCluster(
  t: TestContext,
  size: number,
  flags: Record<string, string> = {},
) {
  const cluster = await Cluster.create({ size, flags });
  t.after(() => cluster.dispose());
  const { dir, members } = cluster;
  await Promise.all(members.map((member) => member.start()));
  const plain = new Operator(
    dir,
    `--endpoints=${members.map(({ clientUrl }) => clientUrl).join()}`,
  );
  const admin = new Operator(dir, "--context=kvorum");
  const restart = async (): Promise<void> => {
    for (const member of members) {
      await member.stop();
      await member.start();
    }
  };
  const updatePeerUrls = async (scheme: string, operator = plain): Promise<void> => {
    for (const { name, peerUrl } of members) {
      await operator.out(`member update ${name} --peer-urls=${peerUrl.replace("http", scheme)}`);
    }
  };
  return { cluster, plain, admin, restart, updatePeerUrls };
}
