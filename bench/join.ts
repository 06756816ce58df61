/** Adds a member as a learner, waits for it to catch up, promotes it, and removes it. */
import { rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Cluster } from "../test/harness/cluster.ts";
import { Member } from "../test/harness/member.ts";
import { serverCommand } from "../test/harness/server-kind.ts";
import { asBackground, makeRamDiskDir, restoreNormalPriority } from "./scheduling.ts";
import { backgroundEtcdctl } from "./setup.ts";

const NAME = "joiner";
const RETRY_MS = 300;
const RETRY_TIMEOUT_MS = 120_000;

export async function joinAndLeave(cluster: Cluster): Promise<void> {
  const { endpoint, name, peerUrl } = cluster.member(0);
  const joiner = backgroundMember(await cluster.newMember(NAME), await serverCommand(cluster.kind));
  cluster.members.pop(); // Keep the joiner out of the cluster's endpoints.
  const add = ["member", "add", NAME, "--learner", `--peer-urls=${joiner.peerUrl}`];
  const [, id = ""] =
    /Member +([0-9a-f]+) added/.exec(await backgroundEtcdctl(endpoint, ...add)) ?? [];
  joiner.flags["initial-cluster-state"] = "existing";
  joiner.flags["initial-cluster"] = `${name}=${peerUrl},${NAME}=${joiner.peerUrl}`;
  try {
    await joiner.start();
    restoreNormalPriority(joiner.pid); // Once the joiner is a voter, every put waits for it.
    await retryEtcdctl(endpoint, "member", "promote", id);
    await retryEtcdctl(endpoint, "member", "remove", id);
  } finally {
    await cleanUp(joiner);
  }
}

/** Returns a copy of the member that runs as a background process, as if on another host. */
function backgroundMember(member: Member, command: readonly string[]): Member {
  const { name, clientPort, peerPort } = member;
  const dataDir = join(makeRamDiskDir(), name);
  const flags = { ...member.flags, "data-dir": dataDir };
  return new Member({ name, command: asBackground(command), flags, clientPort, peerPort, dataDir });
}

/** Retries the command until it succeeds, because a lagging learner cannot be promoted. */
async function retryEtcdctl(endpoint: string, ...command: string[]): Promise<void> {
  const deadlineMs = Date.now() + RETRY_TIMEOUT_MS;
  for (;;) {
    try {
      await backgroundEtcdctl(endpoint, ...command);
      return;
    } catch (error) {
      if (Date.now() > deadlineMs) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

/** Kills the joiner, unless it has already exited after its removal, and deletes its files. */
async function cleanUp(joiner: Member): Promise<void> {
  if (joiner.running) await joiner.kill();
  joiner.wipe();
  rmSync(dirname(joiner.dataDir), { recursive: true, force: true });
}
