/**
 * A Raft group under random faults, all derived from one seed: messages are lost, duplicated, reordered and partitioned,
 * disks and state machines complete late, members crash and restart from their storage, the membership
 * changes, and logs are compacted. Raft's safety properties are checked after every step. A violation throws,
 * with the seed and the step in the message.
 *
 * Members run with AsyncStorageWrites, as in production.
 */
import assert from "node:assert/strict";
import type { AnyConfChange } from "../confchange/conf-change.ts";
import { decodeMessage, encodeMessage } from "../codec.ts";
import type { RaftRandom } from "../config.ts";
import { RaftError } from "../errors.ts";
import { MemoryStorage } from "./memory-storage.ts";
import {
  CONF_CHANGE_TYPES,
  type ConfChangeSingle,
  type ConfState,
  createConfState,
  EMPTY_BYTES,
  type Entry,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type Message,
  type NodeId,
  NONE,
} from "../messages.ts";
import { formatTrackerConfig } from "../tracker/tracker-config.ts";
import { createPrng } from "./prng.ts";
import { applyEntry, type TestNode, restartMember, stepIgnoringErrors } from "./test-cluster.ts";

interface RandomMember extends TestNode {
  appendWork: Message[];
  applyWork: Message[];
  /** Index that the state machine has reached. */
  appliedIndex: number;
  /** The index of the latest received snapshot. Entries up to it are skipped when applying. */
  snapshotIndex: number;
}

interface PendingRead {
  /** The highest index known to be committed when the read was requested. */
  committed: number;
}

const MEMBERS = 5;
const IN_FLIGHT_MAX = 200;
/** Random changes would rarely reach the larger configurations. */
const INITIAL_CONFIGS: readonly Partial<ConfState>[] = [
  { voters: [1n, 2n, 3n] },
  { voters: [1n, 2n, 3n], learners: [4n, 5n] },
  { voters: [1n, 2n, 3n, 4n, 5n] },
  { voters: [1n, 2n, 3n], votersOutgoing: [1n, 4n, 5n] },
];

export class RandomCluster {
  readonly #seed: number;
  readonly #random: RaftRandom;
  readonly #members: RandomMember[] = [];
  #inFlight: Uint8Array[] = [];
  /** The entry first applied at each index. All other members must apply the same one. */
  readonly #history = new Map<number, string>();
  readonly #leaderOfTerm = new Map<number, NodeId>();
  readonly #reads = new Map<string, PendingRead>();
  /** One side of the partition. Messages that cross it stay in `#delayed` until it ends. */
  #partitioned = new Set<NodeId>();
  readonly #delayed: Uint8Array[] = [];
  #step = 0;
  #counter = 0;
  confirmedReads = 0;
  faults = true;

  constructor(seed: number) {
    this.#seed = seed;
    this.#random = createPrng(seed);
    const confState = { ...createConfState(), ...INITIAL_CONFIGS[seed % INITIAL_CONFIGS.length] };
    for (let id = 1; id <= MEMBERS; id++) {
      const storage = new MemoryStorage();
      storage.applySnapshot({ metadata: { index: 1, term: 1, confState }, data: EMPTY_BYTES });
      storage.setHardState({ term: 1, vote: 0n, commit: 1 });
      this.#members.push(this.#start(BigInt(id), storage));
    }
  }

  get appliedCount(): number {
    return this.#history.size;
  }

  run(steps: number): void {
    for (let i = 0; i < steps; i++) {
      this.#step++;
      try {
        this.#runRandomAction();
        this.#check();
      } catch (error) {
        throw new Error(`seed ${this.#seed}, step ${this.#step}: ${String(error)}`, {
          cause: error,
        });
      }
    }
  }

  /** Stops all faults and runs `rounds` rounds, after which there must be a leader and all voters must agree. */
  heal(rounds: number): void {
    this.faults = false;
    for (let i = 0; i < rounds; i++) {
      for (const member of this.#currentMembers()) {
        member.raw.tick();
        this.#settleMember(member);
        this.#renewSnapshots(member);
      }
      this.#deliverAll();
    }
  }

  /**
   * Returns the members of the latest configuration. Removed members are shut down, so that they cannot
   * disrupt elections.
   */
  #currentMembers(): RandomMember[] {
    const [latest] = this.#members.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
    return [...latest!.raw.raft.tracker.progress.keys()].map((id) => this.#member(id));
  }

  /**
   * Does what a RawNode's owner must do: reports lost snapshots and takes a new one. An older snapshot may predate the
   * receiver's membership, and a member ignores a snapshot whose configuration excludes it.
   */
  #renewSnapshots(member: RandomMember): void {
    for (const [id, { state }] of member.raw.status().progress) {
      if (state === "StateSnapshot") {
        this.#compact(member);
        member.raw.reportSnapshot(id, "SnapshotFailure");
      }
    }
  }

  /** Returns one line per member, for a failing test's message. */
  describe(): string {
    const lines = this.#members.map(({ id, raw, appliedIndex }) => {
      const { config } = raw.status();
      const fields = Object.entries(raw.basicStatus()).map(([key, value]) => `${key}=${value}`);
      const { log } = raw.raft;
      return (
        `${id}: ${formatTrackerConfig(config)} ${fields.join(" ")} appliedIndex=${appliedIndex} ` +
        `log=[${log.firstIndex()},${log.lastIndex()}]`
      );
    });
    return lines.join("\n");
  }

  /** Returns the members that consider themselves the leader in the highest term. */
  leaders(): NodeId[] {
    const members = this.#currentMembers();
    const term = Math.max(...members.map(({ raw }) => raw.basicStatus().term));
    return members
      .filter(({ raw }) => raw.basicStatus().raftState === "StateLeader")
      .filter(({ raw }) => raw.basicStatus().term === term)
      .map(({ id }) => id);
  }

  proposeAtLeader(text: string): void {
    const [id] = this.leaders();
    this.#member(id!).raw.propose([Buffer.from(text)]);
  }

  /** The last index that each member in the leader's configuration has applied. */
  appliedIndexes(): number[] {
    const [id] = this.leaders();
    const { progress } = this.#member(id!).raw.status();
    return [...progress.keys()].map((member) => this.#member(member).appliedIndex);
  }

  #start(id: NodeId, storage: MemoryStorage): RandomMember {
    const member = restartMember(id, storage, {
      asyncStorageWrites: true,
      random: this.#random,
      preVote: this.#chance(50),
      checkQuorum: this.#chance(50),
      stepDownOnRemoval: true,
      maxSizePerMsg: 200,
      maxInflightMsgs: 4,
      maxCommittedSizePerReady: 300,
    });
    const appliedIndex = storage.snapshot().metadata.index;
    return { ...member, appendWork: [], applyWork: [], appliedIndex, snapshotIndex: 0 };
  }

  #runRandomAction(): void {
    const member = this.#members[this.#random.nextInt(MEMBERS)]!;
    const roll = this.#random.nextInt(100);
    if (roll < 30) {
      this.#deliverOne();
    } else if (roll < 55) {
      this.#takeReady(member);
    } else if (roll < 70) {
      this.#processStorageWork(member);
    } else if (roll < 82) {
      member.raw.tick();
    } else if (roll < 90) {
      this.#ignoreRejection(() => this.#request(member));
    } else if (roll < 92) {
      this.#crash(member);
    } else if (roll < 94) {
      this.#compact(member);
    } else if (roll < 96) {
      this.#injectEvent(member);
    } else if (roll < 97 && this.#chance(30)) {
      this.#partitionAndRead();
    } else {
      this.#settleMember(member);
    }
  }

  #request(member: RandomMember): void {
    const roll = this.#random.nextInt(10);
    if (roll < 6) {
      const count = 1 + this.#random.nextInt(3);
      const payloads = Array.from({ length: count }, () => Buffer.from(`p${this.#counter++}`));
      member.raw.propose(payloads);
    } else if (roll < 8) {
      this.#read(member);
    } else {
      member.raw.proposeConfChange(this.#randomChange());
    }
  }

  #read(member: RandomMember): void {
    const context = `r${this.#counter++}`;
    this.#reads.set(context, { committed: Math.max(1, ...this.#history.keys()) });
    member.raw.readIndex(Buffer.from(context));
  }

  /**
   * Gives a stale leader its chance, which single random actions rarely do. Partitions the leader, sometimes in the middle
   * of a membership change, lets others campaign, and reads before and afterward. Some delayed messages then arrive.
   */
  #partitionAndRead(): void {
    const some = (percent: number): RandomMember[] =>
      this.#members.filter(() => this.#chance(percent));
    const runOn = (members: readonly RandomMember[], action: (member: RandomMember) => void) => {
      for (const member of members) {
        action(member);
        this.#settleMember(member);
      }
    };
    this.#deliverAll();
    const leaders = this.leaders().map((id) => this.#member(id));
    if (this.#chance(30)) runOn(leaders, (leader) => this.#replaceVoter(leader));
    runOn(some(50), (member) => this.#read(member));
    this.#deliverAll(this.#random.nextInt(4));
    this.#partitioned = new Set([...leaders, ...some(25)].map(({ id }) => id));
    runOn(some(70), ({ id, raw }) => void (this.#partitioned.has(id) || raw.forgetLeader()));
    runOn(some(30), ({ raw }) => raw.campaign());
    this.#deliverAll();
    runOn(this.#members, (member) => this.#read(member));
    this.#deliverAll();
    this.#partitioned.clear();
    this.#inFlight = this.#delayed.splice(0).filter(() => this.#chance(50));
    if (this.#chance(50)) this.#inFlight.reverse();
    this.#deliverAll();
  }

  /** Proposes a joint change that replaces a random voter with another member. */
  #replaceVoter({ raw }: RandomMember): void {
    const { incoming } = raw.status().config.voters;
    const pick = (isVoter: boolean): NodeId => {
      const candidates = this.#members.filter(({ id }) => incoming.has(id) === isVoter);
      return candidates[this.#random.nextInt(Math.max(1, candidates.length))]?.id ?? NONE;
    };
    const changes: ConfChangeSingle[] = [
      { type: "ConfChangeAddNode", nodeId: pick(false) },
      { type: "ConfChangeRemoveNode", nodeId: pick(true) },
    ];
    const transition = "ConfChangeTransitionAuto";
    this.#ignoreRejection(() =>
      raw.proposeConfChange({ transition, changes, context: EMPTY_BYTES }),
    );
  }

  #randomChange(): AnyConfChange {
    const single = () => ({
      type: CONF_CHANGE_TYPES[this.#random.nextInt(CONF_CHANGE_TYPES.length)]!,
      nodeId: BigInt(1 + this.#random.nextInt(MEMBERS)),
    });
    if (this.#chance(50)) return { ...single(), context: EMPTY_BYTES, id: 0n };
    const changes = this.#chance(20) ? [] : [single(), single()];
    return { transition: "ConfChangeTransitionAuto", changes, context: EMPTY_BYTES };
  }

  #injectEvent(member: RandomMember): void {
    const other = BigInt(1 + this.#random.nextInt(MEMBERS));
    switch (this.#random.nextInt(5)) {
      case 0:
        member.raw.campaign();
        break;
      case 1:
        member.raw.transferLeader(other);
        break;
      case 2:
        member.raw.reportUnreachable(other);
        break;
      case 3:
        member.raw.reportSnapshot(other, this.#chance(50) ? "SnapshotFinish" : "SnapshotFailure");
        break;
      default:
        member.raw.forgetLeader();
    }
  }

  #takeReady(member: RandomMember): void {
    if (!member.raw.hasReady()) return;
    const ready = member.raw.ready();
    member.snapshotIndex = ready.snapshot?.metadata.index ?? member.snapshotIndex;
    for (const { context, index } of ready.readStates) {
      this.#checkRead(Buffer.from(context).toString(), index);
    }
    for (const message of ready.messages) {
      if (message.to === LOCAL_APPEND_THREAD) {
        member.appendWork.push(message);
      } else if (message.to === LOCAL_APPLY_THREAD) {
        member.applyWork.push(message);
      } else {
        this.#transmit(message);
      }
    }
  }

  #processStorageWork(member: RandomMember): void {
    if (this.#chance(60)) {
      this.#appendOne(member);
    } else {
      this.#applyOne(member);
    }
  }

  #appendOne(member: RandomMember): void {
    const message = member.appendWork.shift();
    if (message === undefined) return;
    const { term, vote, snapshot } = message;
    // A local snapshot may be ahead of the commit index being written.
    const commit = Math.max(message.commit, member.storage.snapshot().metadata.index);
    // Randomly skip a hard state write that changes only the commit index, because a crash may lose such a write. The
    // term, the vote and entries are always persisted.
    const recorded = member.storage.initialState().hardState;
    const isForced = term !== recorded.term || vote !== recorded.vote || this.#chance(50);
    if (term !== 0 && isForced) member.storage.setHardState({ term, vote, commit });
    if (snapshot !== undefined) {
      member.storage.applySnapshot(snapshot);
      member.appliedIndex = snapshot.metadata.index;
      member.confState = snapshot.metadata.confState;
      const { hardState } = member.storage.initialState();
      const minCommit = Math.max(hardState.commit, snapshot.metadata.index);
      member.storage.setHardState({ ...hardState, commit: minCommit });
    }
    member.storage.append(message.entries);
    this.#respond(member, message.responses);
  }

  #applyOne(member: RandomMember): void {
    const message = member.applyWork.shift();
    if (message === undefined) return;
    for (const entry of message.entries) {
      if (entry.index > member.snapshotIndex) this.#apply(member, entry);
    }
    this.#respond(member, message.responses);
  }

  #apply(member: RandomMember, entry: Entry): void {
    assert.equal(entry.index, member.appliedIndex + 1, "entries must be applied without a gap");
    const text = `${entry.term} ${entry.type} ${Buffer.from(entry.data).toString("hex")}`;
    const recorded = this.#history.get(entry.index);
    assert.ok(
      recorded === undefined || recorded === text,
      `index ${entry.index}: ${recorded} | ${text}`,
    );
    this.#history.set(entry.index, text);
    member.appliedIndex = entry.index;
    applyEntry(member, entry);
  }

  #respond(member: RandomMember, responses: readonly Message[]): void {
    for (const response of responses) {
      if (response.to === member.id) {
        stepIgnoringErrors(member.raw, response);
      } else {
        this.#transmit(response);
      }
    }
  }

  #transmit(message: Message): void {
    const bytes = encodeMessage(message);
    const copies = this.faults ? [1, 1, 1, 1, 1, 1, 1, 2, 0][this.#random.nextInt(9)]! : 1;
    for (let i = 0; i < copies; i++) {
      this.#inFlight.push(bytes);
    }
    if (this.#inFlight.length > IN_FLIGHT_MAX) {
      this.#inFlight.splice(0, this.#inFlight.length - IN_FLIGHT_MAX);
    }
  }

  #deliverOne(): void {
    // Deliver mostly in order, and occasionally pick a random message.
    const index = this.#chance(80) ? 0 : this.#random.nextInt(this.#inFlight.length + 1);
    const [bytes] = this.#inFlight.splice(index, 1);
    if (bytes !== undefined) {
      const message = decodeMessage(bytes);
      stepIgnoringErrors(this.#member(message.to).raw, message);
    }
  }

  /** Delivers the messages in flight and those that they cause, for at most this many hops. */
  #deliverAll(hops = Infinity): void {
    for (let hop = 0; hop < hops && this.#inFlight.length > 0; hop++) {
      const batch = this.#inFlight;
      this.#inFlight = [];
      for (const bytes of batch) {
        const message = decodeMessage(bytes);
        if (this.#partitioned.has(message.from) !== this.#partitioned.has(message.to)) {
          this.#delayed.push(bytes);
          continue;
        }
        const member = this.#member(message.to);
        stepIgnoringErrors(member.raw, message);
        this.#settleMember(member);
      }
    }
  }

  #settleMember(member: RandomMember): void {
    while (member.raw.hasReady() || member.appendWork.length > 0 || member.applyWork.length > 0) {
      this.#takeReady(member);
      this.#appendOne(member);
      this.#applyOne(member);
    }
  }

  /** Restarts a member from its storage. Unwritten data, unsent messages and in-memory state are lost. */
  #crash(member: RandomMember): void {
    this.#members[Number(member.id) - 1] = this.#start(member.id, member.storage);
  }

  /** Snapshots the applied state and compacts the log up to it, if anything new was applied. */
  #compact({ storage, appliedIndex, confState }: RandomMember): void {
    const { index } = storage.snapshot().metadata;
    if (appliedIndex <= index || appliedIndex > storage.lastIndex()) return;
    storage.createSnapshot(appliedIndex, confState, EMPTY_BYTES);
    storage.compact(appliedIndex);
    const { hardState } = storage.initialState();
    storage.setHardState({ ...hardState, commit: Math.max(hardState.commit, appliedIndex) });
  }

  #checkRead(context: string, index: number): void {
    const read = this.#reads.get(context);
    assert.ok(read !== undefined, `read ${context} was never requested`);
    assert.ok(index >= read.committed, `stale read at ${index}, committed was ${read.committed}`);
    this.confirmedReads++;
  }

  #check(): void {
    for (const { id, raw } of this.#members) {
      const { term, raftState } = raw.basicStatus();
      if (raftState === "StateLeader") {
        const recorded = this.#leaderOfTerm.get(term);
        assert.ok(
          recorded === undefined || recorded === id,
          `term ${term} has more than one leader`,
        );
        this.#leaderOfTerm.set(term, id);
      }
    }
  }

  #member(id: NodeId): RandomMember {
    return this.#members[Number(id) - 1]!;
  }

  #ignoreRejection(fn: () => void): void {
    try {
      fn();
    } catch (error) {
      if (!(error instanceof RaftError)) throw error;
    }
  }

  #chance(percent: number): boolean {
    return this.#random.nextInt(100) < percent;
  }
}
