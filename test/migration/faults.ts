/** Draws faults and operator actions on a mixed cluster, while a Go client records a history for Porcupine. */
import assert from "node:assert/strict";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { Random } from "../diff/random.ts";
import { goTools } from "../harness/go-tools.ts";
import type { Member } from "../harness/member.ts";
import { startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { type EtcdVersion, LONG_WAIT, type MixedCluster, withCluster } from "./mixed-cluster.ts";
import { PeerNetwork } from "./peer-network.ts";

/** etcd 3.5 keeps this many entries whatever its flags say. */
const RETAINED_ENTRIES = 5000;
const WRITERS = 50;
const COMPACTION_SKIPPED = "skip compaction since there is an inflight snapshot";
const SNAPSHOT_LOGS = { etcd: "restored snapshot", kvorum: "applied snapshot" };

class Faults {
  readonly #mixed: MixedCluster;
  readonly #network: PeerNetwork;
  readonly #random: Random;

  constructor(mixed: MixedCluster, network: PeerNetwork, random: Random) {
    this.#mixed = mixed;
    this.#network = network;
    this.#random = random;
  }

  readonly actions: Readonly<Record<string, (member: Member) => Promise<void>>> = {
    kill: async (member) => {
      await member.kill();
      await this.#linger();
      await member.start();
    },
    "kill all": async () => {
      await Promise.all(this.#mixed.members.map((member) => member.kill()));
      await Promise.all(this.#mixed.members.map((member) => member.start()));
    },
    freeze: async (member) => {
      member.pause();
      await this.#linger();
      member.resume();
    },
    partition: async (member) => {
      this.#network.isolate(member, await this.#mixed.idOf(member));
      await this.#linger();
      this.#network.heal();
    },
    lead: (member) => this.#mixed.moveLeader(member),
    compact: (member) => this.#compact(member),
    snapshot: (member) => this.#sendSnapshot(member),
    switch: (member) => this.#switchProduct(member),
  };

  #linger(): Promise<void> {
    return pause(500 + this.#random.below(3000));
  }

  async #compact(member: Member): Promise<void> {
    const { kv } = this.#mixed.client(member);
    const compact = async () =>
      kv.compact({ revision: (await kv.put({ key: "/compacted" })).header!.revision });
    await waitFor(compact, "a compaction", LONG_WAIT);
  }

  /** Lets the member fall behind the log of a leader that runs the other product. */
  async #sendSnapshot(member: Member): Promise<void> {
    const mixed = this.#mixed;
    const leader = mixed.members.find((other) => mixed.kindOf(other) !== mixed.kindOf(member))!;
    await member.kill();
    await mixed.moveLeader(leader);
    const { kv } = mixed.client(leader);
    const write = async (writer: number): Promise<void> => {
      for (let i = 0; i < (1.3 * RETAINED_ENTRIES) / WRITERS; i++) {
        await waitFor(
          () => kv.put({ key: `/bulk/${writer}/${i}`, value: "x".repeat(100) }),
          "a put",
        );
      }
    };
    // etcd keeps its whole log for 30 seconds after it has sent a snapshot, for example to a replaced member.
    let start: number;
    do {
      start = leader.log.length;
      await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)));
    } while (leader.log.slice(start).some((line) => line.includes(COMPACTION_SKIPPED)));
    await member.start();
    await member.waitForLog(SNAPSHOT_LOGS[mixed.kindOf(member)]);
  }

  /** Keeps a member of each product. */
  async #switchProduct(preferred: Member): Promise<void> {
    const mixed = this.#mixed;
    const hasTwin = (member: Member): boolean =>
      mixed.members.some(
        (other) => other !== member && mixed.kindOf(other) === mixed.kindOf(member),
      );
    const member = [preferred, ...mixed.members].find(hasTwin)!;
    if (mixed.kindOf(member) === "kvorum") return mixed.replace(member, "etcd");
    if (this.#random.chance(0.3)) return mixed.replace(member, "kvorum");
    await member.kill();
    await mixed.adopt(member);
  }

  /** Every action once in random order, half of them on the leader. */
  async runRound(log: (line: string) => void): Promise<void> {
    const [mixed, random] = [this.#mixed, this.#random];
    for (const names = Object.keys(this.actions); names.length > 0;) {
      const [name] = names.splice(random.below(names.length), 1);
      const leader = await mixed.leader();
      const member = random.chance(0.5) ? leader : random.pick(mixed.members);
      log(
        `${name}: ${member.name} (${mixed.kindOf(member)}); the leader runs ${mixed.kindOf(leader)}`,
      );
      await this.actions[name!]!(member);
      await pause(500);
      assert.equal(mixed.running.length, mixed.members.length, "a member has exited");
      await mixed.checkHashes();
    }
  }
}

export async function runFaults(
  version: EtcdVersion,
  seed: number,
  rounds: number,
  log: (line: string) => void,
): Promise<void> {
  const tools = await goTools("linearizability");
  if (tools.skip !== false) throw new Error(tools.skip);
  const network = new PeerNetwork();
  const flags = { "snapshot-count": "500" };
  const run = async (mixed: MixedCluster): Promise<void> => {
    const checker = startCommand(tools.path.linearizability, [
      `--endpoints=${mixed.cluster.endpoints}`,
    ]);
    const report = text(checker.stdout!);
    try {
      // etcd 3.5 lacks the flag, and ignores the variable.
      for (const { env } of mixed.members) env["ETCD_SNAPSHOT_CATCHUP_ENTRIES"] = "100";
      await mixed.adopt(mixed.members[0]!);
      const faults = new Faults(mixed, network, new Random(seed));
      for (let round = 0; round < rounds; round++) await faults.runRound(log);
      checker.stdin!.end();
      const { result, completed } = JSON.parse(await report) as {
        result: string;
        completed: Record<string, number>;
      };
      log(`operations by member: ${Object.values(completed).join(", ")}`);
      assert.equal(result, "Ok", "the history is not linearizable");
      assert.ok(Object.values(completed).every((count) => count > 100));
    } finally {
      checker.kill("SIGKILL");
    }
  };
  await withCluster({ version, flags, prepare: (cluster) => network.attach(cluster) }, run).finally(
    () => network.close(),
  );
}
