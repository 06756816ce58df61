import type { Config } from "../config.ts";
import { decodeConfChange, decodeMessage, encodeMessage } from "../codec.ts";
import { RaftError } from "../errors.ts";
import { MemoryStorage } from "./memory-storage.ts";
import { type ConfState, type Entry, type Message, type NodeId, NONE } from "../messages.ts";
import { RawNode } from "../raw-node.ts";
import type { ReadState } from "../read-index.ts";
import { createPrng } from "./prng.ts";

export type Overrides = Partial<Omit<Config, "id" | "storage">>;

export interface TestNode {
  id: NodeId;
  raw: RawNode;
  storage: MemoryStorage;
  /** The applied payloads, excluding empty entries. */
  applied: string[];
  reads: ReadState[];
  confState: ConfState;
}

/**
 * Members on a network with no latency that loses only the messages selected by `drop`. Messages are encoded
 * and decoded in transit. Use it to test one specific behavior; use RandomCluster for random faults.
 */
export class TestCluster {
  readonly members: TestNode[];
  drop: (message: Message) => boolean = () => false;
  /** All delivered or dropped messages, for tests to inspect. */
  readonly traffic: Message[] = [];
  #inFlight: Message[] = [];

  constructor(voters: number, overrides: Overrides = {}, learners = 0) {
    const ids = Array.from({ length: voters + learners }, (_, index) => BigInt(index + 1));
    const confState: ConfState = {
      voters: ids.slice(0, voters),
      learners: ids.slice(voters),
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    };
    this.members = ids.map((id) => startMember(id, confState, overrides));
  }

  get(id: number): TestNode {
    return this.members[id - 1]!;
  }

  /** Makes a member campaign, and runs until the cluster is quiescent. */
  elect(id: number): TestNode {
    this.get(id).raw.campaign();
    this.settle();
    return this.get(id);
  }

  propose(id: number, ...payloads: string[]): void {
    this.get(id).raw.propose(payloads.map((payload) => Buffer.from(payload)));
  }

  /** Runs all members until the cluster is quiescent. */
  settle(): void {
    while (this.processReadies() || this.deliver()) {}
  }

  /** Processes every member's Readies. Returns true if there were any. */
  processReadies(): boolean {
    let worked = false;
    for (const member of this.members) {
      while (member.raw.hasReady()) {
        this.#inFlight.push(...handleReady(member));
        worked = true;
      }
    }
    return worked;
  }

  /** Delivers the messages currently in flight. Returns true if there were any. */
  deliver(): boolean {
    const messages = this.#inFlight;
    this.#inFlight = [];
    for (const message of messages) {
      this.traffic.push(message);
      const target = this.members[Number(message.to) - 1];
      if (target !== undefined && !this.drop(message)) {
        stepIgnoringErrors(target.raw, decodeMessage(encodeMessage(message)));
      }
    }
    return messages.length > 0;
  }

  /** Partitions these members from all others. */
  isolate(...ids: number[]): void {
    const isolated = new Set(ids.map(BigInt));
    this.drop = ({ from, to }) => isolated.has(from) || isolated.has(to);
  }

  heal(): void {
    this.drop = () => false;
  }

  tick(id: number, times: number): void {
    for (let i = 0; i < times; i++) {
      this.get(id).raw.tick();
    }
  }

  leaders(): number[] {
    const leading = this.members.filter(({ raw }) => raw.basicStatus().raftState === "StateLeader");
    return leading.map(({ id }) => Number(id));
  }
}

/** Starts a member whose log begins after a snapshot at index 1 with `confState`. */
export function startMember(id: NodeId, confState: ConfState, overrides: Overrides = {}): TestNode {
  const storage = new MemoryStorage();
  storage.applySnapshot({ metadata: { index: 1, term: 1, confState }, data: new Uint8Array(0) });
  return restartMember(id, storage, overrides);
}

/** Restarts a member on its existing storage. It reapplies everything after the snapshot. */
export function restartMember(
  id: NodeId,
  storage: MemoryStorage,
  overrides: Overrides = {},
): TestNode {
  const { index, confState } = storage.snapshot().metadata;
  const raw = new RawNode({
    electionTick: 10,
    heartbeatTick: 1,
    maxInflightMsgs: 256,
    random: createPrng(Number(id)),
    applied: index,
    ...overrides,
    id,
    storage,
  });
  return { id, raw, storage, applied: [], reads: [], confState };
}

/** Processes one Ready in synchronous mode, and returns the messages to send. */
export function handleReady(member: TestNode): Message[] {
  const { raw, storage } = member;
  const ready = raw.ready();
  if (ready.hardState !== undefined) storage.setHardState(ready.hardState);
  if (ready.snapshot !== undefined) {
    storage.applySnapshot(ready.snapshot);
    member.confState = ready.snapshot.metadata.confState;
  }
  storage.append(ready.entries);
  for (const entry of ready.committedEntries) {
    applyEntry(member, entry);
  }
  member.reads.push(...ready.readStates);
  raw.advance();
  return ready.messages;
}

export function applyEntry(member: TestNode, entry: Entry): void {
  if (entry.type !== "EntryNormal") {
    member.confState = member.raw.applyConfChange(decodeConfChange(entry));
  } else if (entry.data.length > 0) {
    member.applied.push(Buffer.from(entry.data).toString());
  }
}

/** Steps a message and ignores a rejection, which is normal for messages from the network. */
export function stepIgnoringErrors(raw: RawNode, message: Message): void {
  try {
    raw.step(message);
  } catch (error) {
    if (!(error instanceof RaftError)) throw error;
  }
}

export function getLeaderId(member: TestNode): number | undefined {
  const { lead } = member.raw.basicStatus();
  return lead === NONE ? undefined : Number(lead);
}
