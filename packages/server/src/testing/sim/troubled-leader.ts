/**
 * The last fault of a run, in a cluster that is well otherwise: the leader's disk hangs, or its process stands
 * still. Soon another member must lead, and writes must go on before the trouble is over. A client that is alive
 * must keep its lease, even if it knows only the member whose disk hangs.
 */
import { EtcdError, EtcdErrors, LeaseGrantRequest, PutRequest } from "@kvorum/proto";
import { Violation } from "./commit-record.ts";
import type { History } from "./history.ts";
import type { SimClock } from "./sim-clock.ts";
import type { SimMember } from "./sim-member.ts";

export interface TroubledLeaderOptions {
  readonly trouble: "disk" | "process";
  /** The members that work and reach each other. */
  readonly members: readonly SimMember[];
  readonly clock: SimClock;
  readonly history: History;
  readonly report: (event: string) => void;
}

const ELECTION_TIMEOUT_MS = 1_000;
/**
 * Election timeouts until another member leads. If the process stands still, two followers may campaign at the
 * same time, and neither wins at first.
 */
const PATIENCE = { disk: 2, process: 6 };
const TROUBLE_MS = 9_000;
const KEEP_ALIVE_MS = 100;
/** The clients of a run do not get that far. */
const VALUES_MIN = 1_000_000_000;
/** Writes to the disks of the others, one after the other, until one of them leads. */
const ELECTION_WRITES = 8;

export class TroubledLeader {
  readonly #options: TroubledLeaderOptions;
  readonly #leader: SimMember | undefined;
  readonly #others: readonly SimMember[];

  constructor(options: TroubledLeaderOptions) {
    this.#options = options;
    const { members } = options;
    this.#leader = members.find(({ member }) => member?.isLeader === true);
    this.#others = members.filter((each) => each !== this.#leader);
  }

  /** False if the others are no quorum, or if the leader has handed over lately and so may wait longer. */
  get isPossible(): boolean {
    const leader = this.#leader?.member;
    if (leader === undefined || leader.succession.counts.disk > 0) return false;
    // A disk that was full a moment ago may still raise the NOSPACE alarm during the trial.
    if (this.#options.members.some(({ member }) => member?.disk.isShort === true)) return false;
    const voters = leader.core.members.filter(({ isLearner }) => !isLearner);
    const left = this.#others.filter(({ member }) => member?.isLearner === false);
    return left.length * 2 > voters.length;
  }

  async run(): Promise<void> {
    const { clock, trouble } = this.#options;
    const leader = this.#leader!;
    const friend = trouble === "disk" ? leader : this.#others[0]!;
    // An earlier fault may have left any of them too little space for writes, which has its own checks.
    for (const other of this.#others) if ((await this.#grant(other)) === undefined) return;
    const lease = await this.#grant(friend);
    if (lease === undefined) return;
    const endMs = clock.monotonicMs() + TROUBLE_MS;
    if (trouble === "disk") leader.hangDisk(TROUBLE_MS);
    else leader.pause(TROUBLE_MS);
    const renewing = this.#keepAlive(friend, lease, endMs);
    // Without a write, nobody would notice the disk. A write that only the leader's process knows is lost with it.
    const noticed = trouble === "disk" ? this.#write(1, this.#others[0]!) : undefined;
    const next = await this.#nextLeader();
    await Promise.all([noticed, this.#write(2, next)]);
    if (clock.monotonicMs() >= endMs) throw new Violation("writes waited for the former leader");
    await renewing;
  }

  async #nextLeader(): Promise<SimMember> {
    const { clock, trouble, report } = this.#options;
    const slowestWriteMs = Math.max(...this.#others.map(({ diskLatencyMs }) => diskLatencyMs));
    await clock.sleep(PATIENCE[trouble] * ELECTION_TIMEOUT_MS + ELECTION_WRITES * slowestWriteMs);
    const next = this.#others.find(({ member }) => member?.isLeader === true);
    if (next === undefined) throw new Violation(`nobody leads instead of ${this.#leader?.name}`);
    report(`${next.name} leads instead of ${this.#leader?.name}`);
    return next;
  }

  /** Undefined if there is no space for writes. */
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
        const isGone = error instanceof EtcdError && error.is(EtcdErrors.leaseNotFound);
        if (isGone) throw new Violation("a lease ended although its client was alive");
        history.fail(error);
      }
      await clock.sleep(KEEP_ALIVE_MS);
    }
  }

  async #write(number: number, { api }: SimMember): Promise<void> {
    const { clock, history } = this.#options;
    const requestText = `value-${VALUES_MIN + number}`;
    const request = PutRequest.create({ key: Buffer.from("k0"), value: Buffer.from(requestText) });
    const startMs = clock.monotonicMs();
    const { header } = await api!.put(request);
    const revision = header?.revision ?? 0;
    history.writes.push({ requestText, revision, startMs, endMs: clock.monotonicMs() });
  }
}
