/** The action in which a member with `--auto-join` loses its disk, and rejoins without a command. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { waitFor } from "../harness/wait-for.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import { type Host, LONG_WAIT } from "./network.ts";
import { replaceInPlace } from "./repairs.ts";
import type { Action, Round } from "./round.ts";

async function issueCertificate(
  { operator }: FaultCluster,
  { name, address }: Host,
): Promise<string[]> {
  const directory = join(operator.dir, "members");
  await operator.retry(
    "cert",
    "issue-member",
    name,
    // The wildcard covers the names of the action shared-name.
    `--hosts=${address},*.store.test`,
    `--output-dir=${directory}`,
    "--force",
  );
  return ["", "peer-"].flatMap((side) => [
    `--${side}cert-file=${directory}/${name}.pem`,
    `--${side}key-file=${directory}/${name}-key.pem`,
    `--${side}trusted-ca-file=${directory}/ca.pem`,
    `--${side}client-cert-auth`,
  ]);
}

/** Returns the ID of the member on `host`, once it serves in its role. */
async function servingId(cluster: FaultCluster, host: Host): Promise<bigint> {
  await cluster.catchUp([host]);
  const { members } = await cluster.retry([host], (client) => client.cluster.memberList());
  const names = (items: readonly { name: string }[]): string[] =>
    items.map(({ name }) => name).sort();
  assert.deepEqual(names(members), names(cluster.members));
  const { ID, isLearner } = members.find(({ name }) => name === host.name)!;
  assert.equal(isLearner, host === cluster.replica);
  return ID;
}

async function restartAll(cluster: FaultCluster, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    await cluster.restart(host);
    await cluster.catchUp([host]);
  }
}

export async function selfReplacement({ cluster, random, log }: Round): Promise<Action> {
  const { members, extraFlags } = cluster;
  // The signer would take the only CA key with it.
  const lost = random.pick(members.filter((host) => host !== cluster.signer));
  const listed = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
  for (const host of members) {
    extraFlags.set(host, [
      "--auto-join",
      "--initial-cluster-state=existing",
      `--initial-cluster=${listed}`,
      `--name=${host.name}`,
      ...(host === cluster.replica ? ["--read-replica"] : []),
      ...(host === lost ? await issueCertificate(cluster, host) : []),
    ]);
  }
  await restartAll(cluster, members);
  const formerId = await servingId(cluster, lost);
  return {
    attempt: async () => {
      log(`  ${lost.name} loses its disk and restarts`);
      await lost.wipe();
      cluster.start(lost);
    },
    finish: async () => {
      const id = await waitFor(() => servingId(cluster, lost), `${lost.name} to rejoin`, LONG_WAIT);
      assert.notEqual(id, formerId);
      // The other actions need members whose certificates the cluster renews.
      extraFlags.clear();
      await restartAll(
        cluster,
        members.filter((host) => host !== lost),
      );
      await replaceInPlace(cluster, lost);
    },
  };
}
