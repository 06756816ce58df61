/**
 * A program built on etcd's Go client exercises keys, transactions, watches, leases, locks, elections and STM
 * while a follower, and then the leader, is killed and restarted. The program checks the results itself.
 */
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

const SCENARIOS = ["kv", "txn", "watch", "lease", "lock", "election", "stm"];
const ROUNDS = 5;

const tools = await goTools("everyday");

class GoClient {
  readonly #child: ReturnType<typeof startCommand>;
  readonly #rounds = new Map<string, number>();
  #stderr = "";

  constructor(path: string, endpoints: string) {
    this.#child = startCommand(path, ["-endpoints", endpoints]);
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      for (const [, scenario = ""] of chunk.toString().matchAll(/^round (\w+)$/gm)) {
        this.#rounds.set(scenario, (this.#rounds.get(scenario) ?? 0) + 1);
      }
    });
    this.#child.stderr?.on("data", (chunk: Buffer) => (this.#stderr += chunk.toString()));
  }

  /** Waits until every scenario has completed `ROUNDS` more rounds. */
  async waitForProgress(phase: string): Promise<void> {
    const before = new Map(this.#rounds);
    const progressed = (scenario: string): boolean =>
      (this.#rounds.get(scenario) ?? 0) >= (before.get(scenario) ?? 0) + ROUNDS;
    const done = (): boolean => {
      if (this.#child.exitCode !== null) {
        throw new PermanentError(`it ended early: ${this.#stderr}`);
      }
      return SCENARIOS.every(progressed);
    };
    await waitFor(done, `all scenarios to make progress while ${phase}`, {
      timeoutMs: 40_000,
    }).catch((error: unknown) => {
      const stuck = SCENARIOS.filter((scenario) => !progressed(scenario)).join(", ");
      throw new Error(`stuck: ${stuck}; ${this.#stderr}`, { cause: error });
    });
  }

  async finish(): Promise<void> {
    this.#child.stdin?.end();
    const exited = (): boolean => this.#child.exitCode !== null;
    await waitFor(exited, "the program to finish", { timeoutMs: 40_000 });
    assert.equal(this.#child.exitCode, 0, this.#stderr);
  }
}

describe("etcd's Go client", { skip: tools.skip }, () => {
  test("works while a follower, and then the leader, is killed", async () => {
    if (tools.skip !== false) return;
    const cluster = await Cluster.start({ size: 3 });
    after(() => cluster.dispose());
    const program = new GoClient(tools.path.everyday, cluster.endpoints);
    await program.waitForProgress("all is well");

    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader);
    assert.ok(follower);
    for (const [role, victim] of [
      ["follower", follower],
      ["leader", leader],
    ] as const) {
      await victim.kill();
      await program.waitForProgress(`the ${role} is dead`);
      await victim.start();
      await program.waitForProgress(`the ${role} is back`);
    }
    await program.finish();
    assert.equal(new Set((await cluster.hashes()).values()).size, 1, "members disagree");
  });
});
