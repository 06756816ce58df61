/**
 * The last fault of a run, injected into an otherwise healthy cluster: the leader's disk stalls, or its
 * process is paused. Another member must soon become leader, and writes must resume before the stall ends. A
 * live client must keep its lease, even if its only endpoint is the member with the stalled disk.
 */
import { EtcdError, EtcdErrors, LeaseGrantRequest, PutRequest } from "@kvorum/proto";
import { Violation } from "./commit-record.ts";
import type { History } from "./history.ts";
import type { SimClock } from "./sim-clock.ts";
import type { SimMember } from "./sim-member.ts";

export interface StalledLeaderOptions {
  readonly stall: "disk" | "process";
  /** The healthy members, which can all reach each other. */
  readonly members: readonly SimMember[];
  readonly clock: SimClock;
  readonly history: History;
  readonly report: (event: string) => void;
}

const ELECTION_TIMEOUT_MS = 1_000;
/**
 * The number of election timeouts allowed for a new leader to emerge. If the process is paused, two followers
 * may campaign at the same time and split the vote.
 */
const FAILOVER_ELECTION_TIMEOUTS = { disk: 2, process: 6 };
const STALL_MS = 9_000;
const KEEP_ALIVE_MS = 100;
/** Higher than any value number that the workload's clients reach. */
const FIRST_VALUE_NUMBER = 1_000_000_000;
/** The number of sequential disk writes that the other members need to elect a leader. */
const ELECTION_WRITES = 8;

export class StalledLeader {
  readonly #options: StalledLeaderOptions;
  readonly #leader: SimMember | undefined;
  readonly #others: readonly SimMember[];

  constructor(options: StalledLeaderOptions) {
    this.#options = options;
    const { members } = options;
    this.#leader = members.find(({ member }) => member?.isLeader === true);
    this.#others = members.filter((member) => member !== this.#leader);
  }

  /**
   * False if the other members are not a quorum, or if the leader has already transferred leadership because of its
   * disk and may therefore back off.
   */
  get canRun(): boolean {
    const leader = this.#leader?.member;
    if (leader === undefined || leader.leaderTransfer.counts.disk > 0) return false;
    // A disk that was recently full may still raise the NOSPACE alarm during this test.
    if (this.#options.members.some(({ member }) => member?.disk.isLow === true)) return false;
    const voters = leader.core.members.filter(({ isLearner }) => !isLearner);
    const remainingVoters = this.#others.filter(({ member }) => member?.isLearner === false);
    return remainingVoters.length * 2 > voters.length;
  }

  async run(): Promise<void> {
    const { clock, stall } = this.#options;
    const leader = this.#leader!;
    const leaseEndpoint = stall === "disk" ? leader : this.#others[0]!;
    // An earlier fault may have left a member too low on space for writes. That case has its own checks.
    for (const other of this.#others) if ((await this.#grant(other)) === undefined) return;
    const lease = await this.#grant(leaseEndpoint);
    if (lease === undefined) return;
    const endMs = clock.monotonicMs() + STALL_MS;
    if (stall === "disk") leader.stallDisk(STALL_MS);
    else leader.pause(STALL_MS);
    const renewing = this.#keepAlive(leaseEndpoint, lease, endMs);
    // A disk stall goes undetected without a write, so send one. Send none to a paused leader, because a write that
    // reached only that member would be lost.
    const triggerWrite = stall === "disk" ? this.#write(1, this.#others[0]!) : undefined;
    const next = await this.#waitForNewLeader();
    await Promise.all([triggerWrite, this.#write(2, next)]);
    if (clock.monotonicMs() >= endMs) throw new Violation("writes waited for the former leader");
    await renewing;
  }

  async #waitForNewLeader(): Promise<SimMember> {
    const { clock, stall, report } = this.#options;
    const slowestWriteMs = Math.max(...this.#others.map(({ diskLatencyMs }) => diskLatencyMs));
    await clock.sleep(
      FAILOVER_ELECTION_TIMEOUTS[stall] * ELECTION_TIMEOUT_MS + ELECTION_WRITES * slowestWriteMs,
    );
    const next = this.#others.find(({ member }) => member?.isLeader === true);
    if (next === undefined) {
      throw new Violation(`no member replaced ${this.#leader?.name} as leader`);
    }
    report(`${next.name} replaced ${this.#leader?.name} as leader`);
    return next;
  }

  /** Grants a lease. Resolves to undefined if the cluster is out of space. */
  async #grant({ api }: SimMember): Promise<bigint | undefined> {
    const { clock, history } = this.#options;
    const sentMs = clock.monotonicMs();
    const request = LeaseGrantRequest.create({ TTL: 2 });
    try {
      const { ID: lease, TTL: ttlSeconds } = await api!.leaseGrant(request);
      history.keepAlives.push({ lease, sentMs, ttlSeconds });
      return lease;
    } catch (error) {
      if (error instanceof EtcdError && error.is(EtcdErrors.noSpace)) return undefined;
      throw error;
    }
  }

  async #keepAlive({ api }: SimMember, lease: bigint, untilMs: number): Promise<void> {
    const { clock, history } = this.#options;
    while (clock.monotonicMs() < untilMs) {
      const sentMs = clock.monotonicMs();
      try {
        const ttlSeconds = await api!.leaseRenew(lease);
        history.keepAlives.push({ lease, sentMs, ttlSeconds });
      } catch (error) {
        const isExpired = error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
        if (isExpired) throw new Violation("a lease expired although its client was alive");
        history.recordFailure(error);
      }
      await clock.sleep(KEEP_ALIVE_MS);
    }
  }

  async #write(number: number, { api }: SimMember): Promise<void> {
    const { clock, history } = this.#options;
    const requestText = `value-${FIRST_VALUE_NUMBER + number}`;
    const request = PutRequest.create({ key: Buffer.from("k0"), value: Buffer.from(requestText) });
    const startMs = clock.monotonicMs();
    const { header } = await api!.put(request);
    const revision = header?.revision ?? 0;
    history.writes.push({ requestText, revision, startMs, endMs: clock.monotonicMs() });
  }
}
