/** The operator actions that find and restrain a client. Each one removes its rule again. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { type Client, prefixRange, putOp } from "@kvorum/client";
import { waitFor } from "../harness/wait-for.ts";
import { rerunnable, tryCommand } from "./data-actions.ts";
import { type FaultCluster, NOISY_USER, PASSWORD } from "./fault-cluster.ts";
import { leakWatchers } from "./leaking-client.ts";
import { type Host, LONG_WAIT } from "./network.ts";
import { NOISE_PREFIX, startNoise } from "./noisy-client.ts";
import type { Action, Prepare, Round } from "./round.ts";

const PROTECTED_PREFIX = "/app/protected/";
const PROTECTED_KEYS = 5;
const BURST_REQUESTS = 10;
const TOO_MANY = "etcdserver: too many requests";

/** Resolves to the number of requests in a burst that the member rejects as too many. Other errors are retried. */
async function countRejected(cluster: FaultCluster, host: Host): Promise<number> {
  const read = ({ kv }: Client): Promise<number> =>
    kv.range({ key: NOISE_PREFIX }).then(
      () => 0,
      (error: Error) => (error.message.includes(TOO_MANY) ? 1 : Promise.reject(error)),
    );
  const burst = (client: Client) =>
    Promise.all(Array.from({ length: BURST_REQUESTS }, () => read(client)));
  return (await cluster.retry([host], burst, NOISY_USER)).reduce((sum, count) => sum + count);
}

function readAuditLogs({ hosts }: FaultCluster): string {
  return hosts
    .map(({ auditLog }) => (existsSync(auditLog) ? readFileSync(auditLog, "utf8") : ""))
    .join("");
}

/** Runs a command that the audit log must record as `action`. */
async function runAudited(
  cluster: FaultCluster,
  action: string,
  args: readonly string[],
): Promise<void> {
  const count = (): number => readAuditLogs(cluster).split(action).length;
  const before = count();
  await cluster.operator.retry(...args);
  await waitFor(() => count() > before, `${action} in an audit log`, LONG_WAIT);
  assert.ok(!readAuditLogs(cluster).includes(PASSWORD), "an audit log has a password");
}

/** Checks that every member restrains the noisy user, and that none does once `release` has run. */
async function checkRestrained(cluster: FaultCluster, release: () => Promise<void>): Promise<void> {
  await cluster.catchUp();
  for (const host of cluster.hosts) {
    assert.ok((await countRejected(cluster, host)) > 0, `${host.name} does not restrain the user`);
  }
  await release();
  await cluster.catchUp();
  for (const host of cluster.hosts) {
    assert.equal(await countRejected(cluster, host), 0, `${host.name} still restrains the user`);
  }
}

function limit(round: Round): Action {
  const { cluster } = round;
  const target = ["user", NOISY_USER];
  return rerunnable(round, ["limit", "set", ...target, "--requests=1"], () =>
    checkRestrained(cluster, () =>
      runAudited(cluster, "limit.unset", ["limit", "unset", ...target]),
    ),
  );
}

function killClient(round: Round): Action {
  const { cluster } = round;
  const target = ["user", NOISY_USER];
  const args = ["client", "kill", ...target, "--block=30m", "--yes"];
  return {
    attempt: async () => void (await tryCommand(round, args)),
    finish: async () => {
      // A member that has restarted meanwhile has forgotten the block.
      await cluster.catchUp();
      await runAudited(cluster, "client.kill", args);
      await checkRestrained(cluster, () =>
        runAudited(cluster, "client.unblock", ["block", "unset", ...target]),
      );
    },
  };
}

async function protect(round: Round): Promise<Action> {
  const { cluster } = round;
  const success = Array.from({ length: PROTECTED_KEYS }, (_, i) => putOp(PROTECTED_PREFIX + i, ""));
  await cluster.retry(cluster.endpoints, ({ kv }) => kv.txn({ success }));
  const keys = prefixRange(PROTECTED_PREFIX);
  return rerunnable(
    round,
    ["protect", "set", PROTECTED_PREFIX, `--max-deletes=${PROTECTED_KEYS - 1}`],
    async () => {
      await cluster.catchUp();
      for (const host of cluster.hosts) {
        await cluster.retry([host], ({ kv }) => assert.rejects(kv.deleteRange(keys), /protected/));
      }
      const { count } = await cluster.retry(cluster.endpoints, ({ kv }) => kv.range(keys));
      assert.equal(count, PROTECTED_KEYS, "protected keys were deleted");
      await runAudited(cluster, "protection.unset", ["protect", "unset", PROTECTED_PREFIX]);
      await cluster.retry(cluster.endpoints, ({ kv }) => kv.deleteRange(keys));
    },
  );
}

function top(round: Round): Action {
  const { cluster, random } = round;
  const isNamed = async (): Promise<boolean> => {
    const { clients } = await cluster.operator.json<{ clients: { user: string }[] }>("top");
    return clients[0]?.user === NOISY_USER;
  };
  return {
    attempt: async () => void (await tryCommand(round, ["top"])),
    finish: async () => {
      const stop = startNoise(cluster, random.pick(cluster.hosts));
      try {
        await waitFor(isNamed, "top to list the noisy user first", LONG_WAIT);
      } finally {
        await stop();
      }
    },
  };
}

export const TRAFFIC_ACTIONS: Readonly<Record<string, Prepare>> = {
  top,
  limit,
  protect,
  "client-kill": killClient,
  leak: leakWatchers,
};
