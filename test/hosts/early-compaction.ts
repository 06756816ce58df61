/** Overwrites one key under a small quota, so that the fault meets early compactions. */
import assert from "node:assert/strict";
import type { Client } from "@kvorum/client";
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import type { Action, Round } from "./round.ts";

const KEY = "/overwritten";
const VALUE = Buffer.alloc(256 * 1024, "value");
const QUOTA_BYTES_MIN = 16 * 1024 ** 2;

export async function overwriteQuota({ cluster }: Round): Promise<Action> {
  const { operator, endpoints } = cluster;
  const { dbSizeInUse } = await cluster.retry(endpoints, ({ maintenance }) =>
    maintenance.status(endpoints[0]!.clientUrl),
  );
  const quota = Math.max(QUOTA_BYTES_MIN, Math.ceil(dbSizeInUse * 1.5));
  await operator.retry(
    "config",
    "set",
    "quota-backend-bytes",
    String(quota),
    "early-compaction-keep",
    "8",
  );
  const revision = await cluster.catchUp();
  let [written, refused] = [0, 0];
  const put = async ({ kv }: Client): Promise<void> => {
    await kv.put({ key: KEY, value: VALUE }).catch((error: unknown) => {
      if (!(error instanceof EtcdError && error.is(EtcdErrors.noSpace))) throw error;
      refused++;
    });
    written += VALUE.length;
  };
  const isDone = (): boolean => written > quota * 1.5;
  const putUntilError = async (client: Client): Promise<void> => {
    while (!isDone()) await put(client);
  };
  return {
    attempt: () =>
      cluster.withClient(endpoints, putUntilError).catch((error: unknown) => {
        if (!(error instanceof EtcdError)) throw error;
      }),
    finish: async () => {
      while (!isDone()) await cluster.retry(endpoints, put);
      assert.equal(refused, 0, "puts were rejected for lack of space");
      await cluster.retry(endpoints, ({ kv }) =>
        assert.rejects(kv.range({ key: KEY, revision }), /compacted/),
      );
      // The other actions read old revisions, and copy the store over slow links.
      await operator.retry("config", "unset", "quota-backend-bytes");
      await cluster.retry(endpoints, async ({ kv }) => {
        const { header } = await kv.put({ key: KEY, value: "" });
        await kv.compact({ revision: header!.revision });
      });
    },
  };
}
