/** A second cluster that is the operator's current context. Advice for another cluster must never reach it. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Cluster } from "../../harness/cluster.ts";
import {
  minimalEnv,
  runCommand,
  type RunOptions,
  type RunResult,
} from "../../harness/run-command.ts";
import { launcher } from "../../harness/server-kind.ts";
import { waitFor } from "../../harness/wait-for.ts";

export class Bystander {
  readonly cluster: Cluster;
  #calls: string[] = [];

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  static async start(): Promise<Bystander> {
    const cluster = await Cluster.create({ size: 1, kind: "kvorum" });
    await cluster.startAll();
    const bystander = new Bystander(cluster);
    await bystander.out(
      `kvorumctl context add prod --endpoints=${cluster.endpoints} && kvorumctl context use prod`,
    );
    await waitFor(() => bystander.out("kvorumctl put /prod 1"), "a write");
    bystander.#calls = await bystander.#readCalls();
    assert.match(bystander.#calls.join(), /"Put"/);
    return bystander;
  }

  /** Runs a line in sh, as if it were pasted. */
  run(line: string, options: RunOptions = {}): Promise<RunResult> {
    const program = launcher("kvorumctl")
      .map((word) => `'${word}'`)
      .join(" ");
    const env = minimalEnv({ XDG_CONFIG_HOME: join(this.cluster.dir, "config"), ...options.env });
    const script = `kvorumctl() { env ${program} "$@"; }\n${line}`;
    return runCommand("sh", ["-c", script], { cwd: this.cluster.dir, ...options, env });
  }

  /** Resolves to all output of a line that must succeed. */
  async out(line: string, options?: RunOptions): Promise<string> {
    const { code, stdout, stderr } = await this.run(line, options);
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return stdout + stderr;
  }

  /** Reads count too, because a snapshot of the wrong cluster is as harmful as a write to it. */
  async assertUntouched(): Promise<void> {
    assert.deepEqual(await this.#readCalls(), this.#calls);
  }

  async #readCalls(): Promise<string[]> {
    const metrics = await (await fetch(`${this.cluster.member(0).clientUrl}/metrics`)).text();
    return metrics
      .split("\n")
      .filter((line) => /^grpc_server_started_total.* [1-9]\d*$/.test(line));
  }
}
