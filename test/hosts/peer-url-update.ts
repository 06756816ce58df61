/** Updates the peer URLs of one member or all to addresses that do not exist yet, and restarts the members later. */
import { tryCommand } from "./data-actions.ts";
import { type Host, succeeded } from "./network.ts";
import type { Action, Round } from "./round.ts";

function updateCommand({ name }: Host, address: string): string[] {
  return ["member", "update", name, `--peer-urls=https://${address}:2380`];
}

export function peerUrlUpdate(round: Round): Action {
  const { cluster, workload, random, log } = round;
  const { members, operator } = cluster;
  const updated = random.chance(0.7) ? members : [random.pick(members)];
  const renumber = async (hosts: readonly Host[]): Promise<void> => {
    log(`  renumbering ${hosts.map(({ name }) => name).join(", ")}`);
    for (const host of hosts) {
      // These members have saved their URLs, so this takes the place of editing their flags.
      const args = [
        "member",
        "move",
        `${host.name}=${host.nextAddress}`,
        `--data-dir=${host.dataDir}`,
      ];
      succeeded(await host.run("kvorumctl", args), `member move on ${host.name}`);
      await host.stop("SIGKILL");
      await host.renumber();
    }
    for (const host of hosts) cluster.start(host);
    await cluster.useEndpoints(cluster.hosts);
    await cluster.catchUp(members);
  };
  return {
    attempt: async () => {
      for (const host of updated) await tryCommand(round, updateCommand(host, host.nextAddress));
    },
    finish: async () => {
      for (const host of updated) await operator.retry(...updateCommand(host, host.nextAddress));
      await cluster.restart(random.pick(members));
      await cluster.catchUp(members);
      await workload.waitForWrites(10);
      if (random.chance(0.25)) {
        log("  reverting the updates");
        for (const host of updated) await operator.retry(...updateCommand(host, host.address));
      } else if (random.chance(0.5)) await renumber(updated);
      else for (const host of updated) await renumber([host]);
    },
  };
}
