/** Stops the members that `cluster roll` and `member ok-to-stop` release, and checks that the others go on serving. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { startRestartService } from "../harness/restart-service.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type Host, succeeded } from "./network.ts";
import type { Action, Round } from "./round.ts";

const QUORUM_WAIT = { timeoutMs: 60_000, intervalMs: 500 };

/** Keeps the member down until another has served a linearizable read. Each is asked on its own host, which no fault blocks. */
async function restartChecked({ cluster, log }: Round, host: Host): Promise<void> {
  log(`  stopping ${host.name}`);
  await host.stop("SIGKILL");
  const files = { cacert: "ca", cert: "root", key: "root-key" };
  const flags = Object.entries(files).map(
    ([flag, name]) => `--${flag}=${join(cluster.tlsDir, `${name}.pem`)}`,
  );
  const read = async (other: Host): Promise<boolean> => {
    const args = ["member", "list", `--endpoints=${other.clientUrl}`, ...flags];
    return succeeded(await other.run("kvorumctl", args), `a read on ${other.name}`) !== "";
  };
  const description = `a quorum without ${host.name}, which was released`;
  await waitFor(() => Promise.any(cluster.others(host).map(read)), description, QUORUM_WAIT);
  cluster.start(host);
}

export async function roll(round: Round): Promise<Action> {
  const { cluster, log } = round;
  const restarted = new Set<string>();
  const service = await startRestartService(async (name) => {
    await restartChecked(round, cluster.members.find((host) => host.name === name)!);
    restarted.add(name);
  });
  const run = async (timeout: string): Promise<boolean> => {
    const args = ["cluster", "roll", "--settle=1s", `--timeout=${timeout}`, ...service.command];
    const { code, stderr } = await cluster.operator.run(args);
    assert.deepEqual(service.errors, []);
    log(`  roll: ${code === 0 ? "done" : stderr.trim().split("\n").at(-1)}`);
    return code === 0;
  };
  let isDone = false;
  return {
    attempt: async () => void (isDone = await run("15s")),
    finish: async () => {
      await cluster.catchUp(cluster.members);
      // An election renews the lock that a roll without a quorum has left behind, so one refusal is possible.
      assert.ok(isDone || (await run("60s")) || (await run("60s")), "the roll did not resume");
      service.close();
      assert.deepEqual([...restarted].sort(), cluster.members.map(({ name }) => name).sort());
    },
  };
}

/** Asks about each member right after the previous one was started, so that one is often still recovering. */
export function okToStop(round: Round): Action {
  const { cluster, log } = round;
  return {
    attempt: async () => {
      for (const host of cluster.members) {
        const { code, stdout } = await cluster.operator.run(["member", "ok-to-stop", host.name]);
        if (code === 0) await restartChecked(round, host);
        else log(`  ${stdout.trim().replaceAll("\n", " | ")}`);
      }
    },
    finish: async () => {
      await cluster.catchUp(cluster.members);
      for (const { name } of cluster.members) {
        await cluster.operator.out("member", "ok-to-stop", name, "--wait", "--timeout=2m");
      }
    },
  };
}
