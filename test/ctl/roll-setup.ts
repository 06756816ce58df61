/** Starts a cluster whose members `cluster roll` can restart. */
import type { TestContext } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import type { Member } from "../harness/member.ts";
import { startRestartService } from "../harness/restart-service.ts";

export const OPTIONS = { timeout: 600_000 };
export const WAIT = { timeoutMs: 120_000 };
export const ROLL = ["cluster", "roll", "--settle=0"];

export async function setUp(t: TestContext, size: number) {
  const cluster = await Cluster.create({ size });
  t.after(() => cluster.dispose());
  await cluster.startAll();
  const { name, command, endpoints } = kvorumctl(cluster.members.map((m) => m.endpoint).join());
  const ctl = new Ctl(
    name,
    ["env", `XDG_STATE_HOME=${makeTempDir("state")}`, ...command],
    endpoints,
  );
  const restarted: string[] = [];
  const hooks = {
    endpoints,
    beforeStop: (_member: Member): unknown => undefined,
    afterStop: (_member: Member): unknown => undefined,
  };
  const service = await startRestartService(async (wanted) => {
    const member = cluster.members.find((candidate) => candidate.name === wanted)!;
    await hooks.beforeStop(member);
    if (member.running) await member.stop();
    restarted.push(wanted);
    await hooks.afterStop(member);
    member.spawn();
  });
  t.after(service.close);
  const roll = (...flags: string[]) =>
    new Ctl(name, ctl.command, hooks.endpoints).run([...ROLL, ...flags, ...service.command], WAIT);
  return { cluster, ctl, restarted, hooks, roll };
}
