/** Tests `lead`: the child process runs only on the current leader. */
import assert from "node:assert/strict";
import { after, describe, test } from "node:test";
import { startCluster } from "../client/connect.ts";
import { kvorumctl } from "../harness/ctl.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type BackgroundCommand, runInBackground } from "./background.ts";

const WORK = 'echo "runs $$"; while :; do sleep 1; done';
/** Runs until SIGTERM, then prints "ended". */
const WORKER = `trap "echo ended; exit" TERM; ${WORK}`;
/** The shell and its children ignore SIGTERM. */
const IGNORES_SIGTERM = `trap "" TERM; ${WORK}`;

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Waits until the command has started its child `times` times. Resolves to the PID of the latest child. */
async function waitForChild(command: BackgroundCommand, times = 1): Promise<number> {
  const started = (): string[] => [...command.output().matchAll(/runs (\d+)\n/g)].map(String);
  await waitFor(() => started().length === times, "the child to start");
  return Number(/runs (\d+)\n$/.exec(command.output())?.[1]);
}

const cluster = await startCluster({ after }, { size: 1 });
const ctl = kvorumctl(cluster.endpoints);

describe("kvorumctl lead", () => {
  const lead = (name: string, script: string, ...flags: string[]): BackgroundCommand =>
    runInBackground(ctl, "lead", name, "--grace=1", ...flags, "--", "sh", "-c", script);

  test("when kvorumctl is killed, its child exits and the next candidate takes over", async () => {
    const first = lead("killed", WORKER, "--ttl=3");
    await waitForChild(first);
    const second = lead("killed", WORKER);
    await waitFor(async () => (await ctl.out("count", "killed/")) === "2\n", "two candidates");
    assert.equal(second.output(), "");
    await first.interrupt("SIGKILL");
    await waitFor(() => first.output().endsWith("ended\n"), "the child to exit");
    await waitForChild(second);
    assert.equal(await second.interrupt("SIGTERM"), 0);
    assert.equal(await ctl.out("get", "--prefix", "killed/"), "");
  });

  test("losing leadership stops the child, and --again restarts it on reelection", async () => {
    const once = lead("lost", IGNORES_SIGTERM);
    const again = lead("regained", WORKER, "--again");
    const ignoringPid = await waitForChild(once);
    await waitForChild(again);
    await Promise.all([
      ctl.out("del", "--prefix", "lost/"),
      ctl.out("del", "--prefix", "regained/"),
    ]);
    assert.equal(await once.exited, 1);
    const lostMessage = "lost leadership; the program was terminated";
    await waitFor(() => once.errors() === `Error: ${lostMessage}\n`, "the error message");
    await waitForChild(again, 2);
    assert.equal(isRunning(ignoringPid), false);
    assert.match(again.output(), /^runs \d+\nended\nruns \d+\n$/);
    assert.ok(again.errors().endsWith(`${lostMessage}; campaigning again\n`), again.errors());
    assert.equal(await again.interrupt(), 0);
  });

  test("lead passes the leader key to its child and returns the child's exit code", async () => {
    const script = 'echo "$ETCD_LEADER_KEY $ETCD_LEADER_REV"; exit 7';
    const { code, stdout, stderr } = await ctl.run(["lead", "status", "--", "sh", "-c", script]);
    assert.deepEqual([code, stderr], [7, "Error: exit status 7\n"]);
    assert.match(stdout, /^status\/[0-9a-f]+ \d+\n$/);
    const notFound = await ctl.run(["lead", "status", "--", "no-such-program-anywhere"]);
    assert.equal(notFound.code, 1);
    assert.match(notFound.stderr, /executable file not found/);
  });
});
