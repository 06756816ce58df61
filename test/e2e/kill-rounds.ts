/**
 * Runs rounds of kill -9 under load. Writers put numbered keys and record each acknowledged put. After every
 * round, no acknowledged put may be missing, and all members must have the same data.
 */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Etcd3 } from "etcd3";
import { Cluster } from "../harness/cluster.ts";
import type { Member } from "../harness/member.ts";
import { waitFor, waitForMore } from "../harness/wait-for.ts";

const WRITERS = 8;
/** Number of acknowledged puts between two kills, so that each kill happens under load. */
const PUTS_BETWEEN_KILLS = 150;
/** Backoff after a failed request. The client can fail requests locally, which would otherwise cause a busy loop. */
const BACKOFF_MS = 20;
const PAGE_KEYS = 5_000;

/** One writer. Each key is written once, except `sequence`, which every transaction updates. */
class Writer {
  readonly #client: Etcd3;
  readonly prefix: string;
  /** Numbers of the acknowledged puts. */
  readonly acknowledged: number[] = [];
  unknown = 0;
  #stopped = false;
  #running: Promise<void> | undefined;

  constructor(cluster: Cluster, index: number) {
    this.#client = new Etcd3({
      hosts: cluster.members.map((member) => member.clientUrl),
      defaultCallOptions: (context) => (context.isStream ? {} : { deadline: Date.now() + 3_000 }),
    });
    this.prefix = `kill/${index}/`;
  }

  start(): void {
    this.#running = this.#write();
  }

  async #write(): Promise<void> {
    for (let n = 0; !this.#stopped; n++) {
      const name = String(n).padStart(8, "0");
      try {
        await this.#client
          .if(`${this.prefix}${name}`, "Version", "==", 0)
          .then(
            this.#client.put(`${this.prefix}${name}`).value(name),
            this.#client.put(`${this.prefix}sequence`).value(name),
          )
          .commit();
        this.acknowledged.push(n);
      } catch {
        this.unknown++; // The outcome is unknown, so move on to the next key.
        await pause(BACKOFF_MS);
      }
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
    this.#client.close();
  }
}

async function keysWithPrefix(client: Etcd3, prefix: string): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  let from = prefix;
  const end = prefix.replace(/\/$/, "0");
  for (;;) {
    const page = await client.getAll().inRange({ start: from, end }).limit(PAGE_KEYS).exec();
    for (const kv of page.kvs) found.set(kv.key.toString(), kv.value.toString());
    if (!page.more) return found;
    from = `${page.kvs.at(-1)?.key.toString() ?? ""}\0`;
  }
}

/** Fails if a member's response lacks an acknowledged put. */
async function verify(cluster: Cluster, writers: readonly Writer[]): Promise<void> {
  for (const [index, writer] of writers.entries()) {
    const acknowledged = [...writer.acknowledged];
    const member = cluster.member(index % cluster.members.length);
    const found = await waitFor(
      () => keysWithPrefix(cluster.clientOf(member), writer.prefix),
      `${member.name} to return the keys`,
    );
    const missing = acknowledged.filter(
      (n) => !found.has(`${writer.prefix}${String(n).padStart(8, "0")}`),
    );
    assert.deepEqual(missing, [], `acknowledged puts of ${writer.prefix} are lost`);
    const last = Number(found.get(`${writer.prefix}sequence`) ?? -1);
    assert.ok(last >= (acknowledged.at(-1) ?? -1), `${writer.prefix}sequence went back to ${last}`);
  }
}

export const FREQUENT_SNAPSHOTS = { "snapshot-count": "100", "snapshot-catchup-entries": "100" };

export interface KillOptions {
  readonly rounds: number;
  /** Extra flags for every member, such as a small --snapshot-count. */
  readonly flags?: Readonly<Record<string, string>>;
  readonly log?: (line: string) => void;
}

export async function runKillRounds(options: KillOptions): Promise<void> {
  const log = options.log ?? ((): void => undefined);
  const cluster = await Cluster.start({ size: 3, flags: options.flags ?? {} });
  const writers = Array.from({ length: WRITERS }, (_, index) => new Writer(cluster, index));
  const total = (): number => writers.reduce((sum, writer) => sum + writer.acknowledged.length, 0);
  const waitForLoad = (reason: string): Promise<void> =>
    waitForMore(total, PUTS_BETWEEN_KILLS, `puts ${reason}`);
  const timed = async (label: string, step: Promise<void>): Promise<void> => {
    const startMs = performance.now();
    await step;
    log(`  ${label}: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
  };
  const killAndRestart = async (victim: Member, role: string): Promise<void> => {
    await victim.kill();
    await timed(
      `${PUTS_BETWEEN_KILLS} puts without the ${role} ${victim.name}`,
      waitForLoad("on two members"),
    );
    await timed(`restart of ${victim.name}`, victim.start());
    await waitForLoad(`with ${victim.name} back`);
  };
  try {
    for (const writer of writers) writer.start();
    await waitForLoad("before the first kill");
    for (let round = 0; round < options.rounds; round++) {
      await killAndRestart(cluster.member(round % cluster.members.length), "member");
      await killAndRestart(await cluster.leader(), "leader");
      await verify(cluster, writers);
      log(`round ${round + 1}: ${total()} puts acknowledged, none missing`);
    }
    await Promise.all(writers.map((writer) => writer.stop()));
    await verify(cluster, writers);
    const hashes = await cluster.hashes();
    assert.equal(new Set(hashes.values()).size, 1, `members disagree: ${[...hashes].join(" ")}`);
    const unknown = writers.reduce((sum, writer) => sum + writer.unknown, 0);
    log(
      `${total()} puts acknowledged, ${unknown} with an unknown outcome, all members have the same data`,
    );
  } catch (error) {
    log(cluster.logs(15));
    throw error;
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
    await cluster.dispose();
  }
}
