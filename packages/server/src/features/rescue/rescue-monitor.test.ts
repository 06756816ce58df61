import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { immediateClock } from "../../base/env/testing/immediate-clock.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import {
  decodeRescueReport,
  type Rescue,
  type RescueReply,
} from "../../store/membership/rescue.ts";
import { SimTime } from "../../testing/sim/sim-clock.ts";
import { readFence } from "../../member/bootstrap/fence.ts";
import { readRescueRecord } from "./rescue-record.ts";
import { RescueMonitor } from "./rescue-monitor.ts";

const ALL = [1, 2, 3];
const REPLICA = 9;

function createMember(id: number): ClusterMember {
  const peerURLs = [`url${id}`];
  const member = { id: BigInt(id), name: `m${id}`, peerURLs, clientURLs: [], isLearner: false };
  return id === REPLICA ? { ...member, isLearner: true, isReadReplica: true } : member;
}

interface NodeOptions {
  readonly url?: string;
  readonly members?: readonly number[];
  readonly removed?: readonly number[];
  readonly leaving?: readonly bigint[];
  readonly rescues?: readonly Rescue[];
  readonly dismissed?: readonly string[];
  readonly originId?: bigint;
  readonly isCaughtUp?: boolean;
  readonly leaderSinceMs?: number;
}

/** Monitors that exchange reports in simulated time. */
class Network {
  readonly time = new SimTime();
  readonly clock = this.time.createClock();
  readonly fs = new MemoryFileSystem({ clock: immediateClock });
  readonly servers = new Map<string, RescueMonitor>();
  /** The URLs of the members that have halted. */
  readonly halted: string[] = [];
  canDial = (_from: string, _to: string): boolean => true;
  isConnected = (_peer: bigint): boolean => false;

  rescue(id: number, overrides: Partial<Rescue> = {}): Rescue {
    const excluded = ALL.filter((other) => other !== id).map((other) => {
      return { id: String(other), name: `m${other}`, peerURLs: [`url${other}`] };
    });
    const member = { memberId: String(id), name: `m${id}`, timeMs: this.clock.wallMs() };
    return { id: `a${id}`, ...member, isForced: false, excluded, ...overrides };
  }

  startRescued(rescue: Rescue, options: NodeOptions = {}): RescueMonitor {
    const id = Number(rescue.memberId);
    return this.start(id, { url: `moved${id}`, members: [id], rescues: [rescue], ...options });
  }

  start(id: number, options: NodeOptions = {}): RescueMonitor {
    const { url = `url${id}`, members = ALL, removed = [], rescues = [], dismissed = [] } = options;
    const { clock, fs } = this;
    void fs.mkdir(`/${url}`, 0o700).then(() => fs.mkdir(`/${url}/member`, 0o700));
    const monitor = new RescueMonitor({
      memberId: BigInt(id),
      name: `m${id}`,
      dataDir: `/${url}`,
      record: { rescues, dismissed },
      electionTimeoutMs: 1000,
      cluster: () => ({
        members: () => members.map(createMember),
        isRemoved: (other) => removed.includes(Number(other)),
        originId: options.originId ?? 7n,
      }),
      leaving: () => options.leaving ?? [],
      transport: {
        activeSince: (peer) => (this.isConnected(peer) ? 0 : undefined),
        removePeer() {},
      },
      leaderSinceMs: () => options.leaderSinceMs,
      isCaughtUp: () => options.isCaughtUp ?? true,
      exchange: async (to, report): Promise<RescueReply> => {
        await clock.sleep(1);
        const server = this.canDial(url, to) ? this.servers.get(to) : undefined;
        if (typeof server !== "object") return server;
        return server.respond(decodeRescueReport(JSON.stringify(report)), false);
      },
      halt: () => void this.halted.push(url),
      onFenced() {},
      env: { clock, fs, log: silentLog },
    });
    this.servers.set(url, monitor);
    monitor.start();
    return monitor;
  }

  /** Runs for `ms`, and returns the URLs of all halted members. */
  async run(ms = 8_000): Promise<string[]> {
    await this.time.run(this.time.nowMs + ms);
    return this.halted.toSorted();
  }
}

test("a URL that is listed many times is dialed as often as any other", async () => {
  const network = new Network();
  const dialed: string[] = [];
  network.canDial = (_from, to) => {
    dialed.push(to);
    return false;
  };
  const peerURLs = ["once", ...Array<string>(1000).fill("repeated")];
  network.startRescued(network.rescue(1, { excluded: [{ id: "2", name: "m2", peerURLs }] }));
  await network.run();
  const [once, repeated] = ["once", "repeated"].map((url) => dialed.filter((to) => to === url));
  assert.notEqual(once!.length, 0);
  assert.equal(repeated!.length, once!.length);
});

const DIALING: Record<string, [url: string, canDial: Network["canDial"]]> = {
  "only the rescued member dials": ["moved1", () => true],
  "only the old members dial": ["url1", (from) => from !== "url1"],
  "only one old member is reachable": ["moved1", (from, to) => from !== "moved1" || to === "url2"],
};

for (const [name, [url, canDial]] of Object.entries(DIALING)) {
  test(`the old side is fenced durably if ${name}`, async () => {
    const network = new Network();
    network.canDial = canDial;
    const rescued = network.startRescued(network.rescue(1), { url });
    const [, old] = [network.start(2), network.start(3)];
    assert.deepEqual(await network.run(), ["url2", "url3"]);
    assert.equal(old.details?.fencedBy?.name, "m1");
    assert.equal(rescued.details?.rivals[0]?.isFenced, true);
    assert.match((await readFence(network.fs, "/url3")) ?? "", /^m1 \(1\) became the only member/);
    assert.deepEqual((await readRescueRecord(network.fs, "/url3")).dismissed, ["a1"]);
  });
}

test("a new member of the rescued side adopts the rescue, and one of the old side is fenced", async () => {
  const network = new Network();
  network.startRescued(network.rescue(1), { url: "url1", members: [1, 4] });
  // Member 4 is still replaying the membership from before the rescue.
  network.start(4, { isCaughtUp: false });
  for (const id of [2, 5]) network.start(id, { members: [...ALL, 5] });
  assert.deepEqual(await network.run(), ["url2", "url5"]);
  assert.equal((await readRescueRecord(network.fs, "/url4")).rescues[0]?.id, "a1");
});

test("two rescues fence the remaining member, and not each other", async () => {
  const network = new Network();
  // Neither has applied the removal of the others yet.
  const [first] = [1, 2].map((id) =>
    network.startRescued(network.rescue(id), { url: `url${id}`, members: ALL }),
  );
  network.start(3);
  assert.deepEqual(await network.run(), ["url3"]);
  assert.equal(first?.details?.rivals.find(({ id }) => id === "2")?.rescue?.id, "a2");
});

const HARMLESS: Record<string, (network: Network) => NodeOptions | undefined> = {
  "the original starts a little later": (network) =>
    void network.clock.setTimer(3_000, () => network.start(1)),
  "the cluster has removed the rescued member": () => ({ members: [2, 3], removed: [1] }),
  "the cluster was restored or bootstrapped again": () => ({ originId: 8n }),
  "an operator has overruled the fence": () => ({ dismissed: ["a1"] }),
};

for (const [name, prepare] of Object.entries(HARMLESS)) {
  test(`a rescue is reported, but fences nothing, if ${name}`, async () => {
    const network = new Network();
    const options = prepare(network);
    network.startRescued(network.rescue(1));
    const [old] = [network.start(2, options), network.start(3, options)];
    assert.deepEqual(await network.run(), []);
    assert.equal(old.details?.rivals[0]?.rescue?.name, "m1");
  });
}

const REMOVED: NodeOptions = { members: [2, 3], removed: [1] };

const LAGGING: Record<string, (network: Network) => void> = {
  "its peer has applied the removal": (network) => {
    network.canDial = (from, to) => from !== "moved1" || to === "url3";
    network.startRescued(network.rescue(1));
    network.start(2, REMOVED);
    network.start(3);
  },
  "only the removed member can reach a peer that has": (network) => {
    network.canDial = (from) => from === "moved1";
    network.startRescued(network.rescue(1));
    network.start(2, REMOVED);
    network.start(3);
  },
  "the removal is in its own log": (network) => {
    network.startRescued(network.rescue(1));
    network.start(3, { leaving: [1n] });
  },
  "the removal was in the rescued log": (network) => {
    network.startRescued(network.rescue(1, { wasLeaving: true }));
    network.start(3);
  },
  "the members that are down form a quorum": (network) => {
    network.startRescued(network.rescue(1));
    network.start(3, { members: [1, 2, 3, 4, 5] });
  },
};

for (const [name, start] of Object.entries(LAGGING)) {
  test(`a removed member does not fence one that lags, if ${name}`, async () => {
    const network = new Network();
    start(network);
    assert.deepEqual(await network.run(), []);
  });
}

test("a member whose directory the rescue fenced needs no other voter's word", async () => {
  const network = new Network();
  network.startRescued(network.rescue(1, { fenced: ["3"] }));
  network.start(3, { members: [1, 2, 3, 4, 5] });
  assert.deepEqual(await network.run(), ["url3"]);
});

test("a member whose removal was never committed fences the others", async () => {
  const network = new Network();
  network.startRescued(network.rescue(1, { wasLeaving: true }));
  for (const id of [2, 3]) network.start(id);
  assert.deepEqual(await network.run(), ["url2", "url3"]);
});

for (const [connectedMs, expected] of [
  [20_000, []],
  [5_000, ["url2"]],
] as const) {
  test(`a stream from the original that lasts ${connectedMs} ms beyond the rescue fences [${expected.join()}]`, async () => {
    const network = new Network();
    network.isConnected = () => true;
    network.start(2);
    await network.run(20_000);
    const rescue = network.rescue(1);
    await network.run(connectedMs);
    network.isConnected = () => false;
    network.startRescued(rescue);
    assert.deepEqual(await network.run(), expected);
  });
}

for (const isForced of [true, false]) {
  test(`a cluster that never lost its leader ${isForced ? "ignores the flag" : "obeys the command"}`, async () => {
    const network = new Network();
    network.start(2, { leaderSinceMs: network.clock.monotonicMs() });
    network.start(3);
    await network.run();
    network.startRescued(network.rescue(1, { isForced }), { url: "url1" });
    assert.deepEqual(await network.run(), isForced ? [] : ["url2", "url3"]);
  });
}

test("a read replica without a leader is fenced although no voter returns", async () => {
  for (const [leaderSinceMs, halted] of [
    [undefined, ["url9"]],
    [0, []],
  ] as const) {
    const network = new Network();
    network.startRescued(network.rescue(1), { url: "url1" });
    network.start(REPLICA, {
      members: [...ALL, REPLICA],
      ...(leaderSinceMs === 0 && { leaderSinceMs }),
    });
    assert.deepEqual(await network.run(), halted);
  }
});

test("the fence of a read replica does not decide for a voter that holds the rescued member's removal", async () => {
  const network = new Network();
  const members = [...ALL, REPLICA];
  network.startRescued(network.rescue(1), { url: "url1" });
  network.start(REPLICA, { members });
  assert.deepEqual(await network.run(), ["url9"]);
  network.start(2, { members, leaving: [1n] });
  assert.deepEqual(await network.run(), ["url9"]);
});

test("a quorum of voters is fenced by the rescue of a read replica", async () => {
  const network = new Network();
  network.startRescued(network.rescue(REPLICA), { url: "url9" });
  for (const id of [2, 3]) network.start(id, { members: [...ALL, REPLICA] });
  assert.deepEqual(await network.run(), ["url2", "url3"]);
});
