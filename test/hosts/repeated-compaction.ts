/** Overwrites a few of many keys between compactions, so that the fault meets incremental hashes and rewritten blocks. */
import assert from "node:assert/strict";
import { type Client, prefixRange, putOp, toText } from "@kvorum/client";
import { EtcdError } from "@kvorum/proto";
import type { Action, Round } from "./round.ts";

const PREFIX = "/compacted/";
const KEYS = 400;
const PUTS_PER_TXN = 50;

export async function compactRepeatedly({ cluster, random }: Round): Promise<Action> {
  const { endpoints } = cluster;
  /** Writes every `step`th key from `first` on, and resolves to the revision. */
  const write = async ({ kv }: Client, first: number, step: number): Promise<number> => {
    const success = Array.from({ length: PUTS_PER_TXN }, (_none, i) => {
      const key = `${PREFIX}${(first + i * step) % KEYS}`;
      return putOp(key, key.padEnd(i % 10 === 0 ? 5000 : 300));
    });
    return (await kv.txn({ success })).header!.revision;
  };
  let next = random.below(KEYS);
  const overwrite = (client: Client): Promise<number> => write(client, next++, 7);
  const compact = async (client: Client): Promise<number> => {
    const revision = await overwrite(client);
    await client.kv.compact({ revision, physical: true });
    return revision;
  };
  for (let first = 0; first < KEYS; first += PUTS_PER_TXN) {
    await cluster.retry(endpoints, (client) => write(client, first, 1));
  }
  const compactThrice = async (client: Client): Promise<void> => {
    for (let i = 0; i < 3; i++) await compact(client);
  };
  return {
    attempt: () =>
      cluster.withClient(endpoints, compactThrice).catch((error: unknown) => {
        if (!(error instanceof EtcdError)) throw error;
      }),
    finish: async () => {
      await cluster.catchUp();
      const revision = await cluster.retry(endpoints, compact);
      await cluster.catchUp();
      const hashes = new Map<number, number>();
      for (const host of cluster.hosts) {
        const [{ kvs }, { hash, compactRevision }] = await cluster.retry(
          [host],
          async ({ kv, maintenance }) =>
            [
              await kv.range(prefixRange(PREFIX)),
              await maintenance.hashKV(host.clientUrl, revision),
            ] as const,
        );
        const intact = kvs.filter(({ key, value }) => toText(value).trim() === toText(key));
        assert.equal(intact.length, KEYS, `${host.name} has lost keys or values`);
        assert.equal(hash, hashes.get(compactRevision) ?? hash, `${host.name} has another hash`);
        hashes.set(compactRevision, hash);
        assert.ok(
          !host.member!.hasLogged("a stored record is corrupt"),
          `${host.name} reports corruption`,
        );
      }
      await cluster.retry(endpoints, ({ kv }) => kv.deleteRange(prefixRange(PREFIX)));
    },
  };
}
