/** A cluster fixture for the `kvorumctl ui` tests, which opens screens and runs other commands. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { Cluster, type ClusterOptions } from "../harness/cluster.ts";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { Screen, type ScreenOptions } from "./screen.ts";

const [node = "", ...program] = launcher("kvorumctl");

export class UiCluster {
  readonly cluster: Cluster;

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  static async start(options: Partial<ClusterOptions> = {}): Promise<UiCluster> {
    return new UiCluster(await Cluster.start({ size: 1, ...options }));
  }

  /** Runs a kvorumctl command and resolves to its stdout. */
  async ctl(...args: readonly string[]): Promise<string> {
    const result = await runCommand(node, [...program, this.#endpointsFlag, ...args]);
    assert.equal(result.code, 0, result.stderr);
    return result.stdout;
  }

  open(t: TestContext, args: readonly string[] = [], options?: ScreenOptions): Screen {
    const screen = new Screen([node, ...program, this.#endpointsFlag, "ui", ...args], options);
    t.after(() => screen.close());
    return screen;
  }

  dispose(): Promise<void> {
    return this.cluster.dispose();
  }

  get #endpointsFlag(): string {
    return `--endpoints=${this.cluster.endpoints}`;
  }
}
