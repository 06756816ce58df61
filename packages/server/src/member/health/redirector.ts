import {
  EtcdErrors,
  FAILOVER_REFUSAL,
  GrpcCode,
  type MemberFault,
  quorumSize,
} from "@kvorum/proto";
import type { Log } from "../../base/env/env.ts";
import { formatId, type ClusterMember } from "../../store/membership/member.ts";
import type { Transport } from "../interfaces.ts";
import { RedirectError } from "../../base/lib/redirect-error.ts";

export interface RedirectorOptions {
  /** The voters other than this member, and the number of all voters. */
  readonly voters: () => { readonly others: readonly ClusterMember[]; readonly count: number };
  readonly transport: Pick<Transport, "peer">;
  readonly faults: () => readonly MemberFault[];
  /** Reports whether entries that the leader committed an election timeout ago are still not applied. */
  readonly isLagging: () => boolean;
  /** Reports whether the member has lost its leader because of a link that carries no entries. */
  readonly isCutOff: () => boolean;
  readonly needsSpaceAlarm: () => boolean;
  /** Receives `error` on every tick while it is set, and undefined once. */
  readonly onChange: (error: RedirectError | undefined) => void;
  readonly electionTicks: number;
  readonly tickMs: number;
  readonly log: Log;
}

/** A fault takes a second or more to detect, so a pause of two seconds redirects nobody. */
const DELAY_MS_MIN = 2_000;
/** A member that still lags this long after its last fault is merely slow, and may stay so. */
const CATCH_UP_MS_MAX = 30_000;
const QUERY_INTERVAL_MS = 1_000;
const STOPS_APPLY: ReadonlySet<MemberFault["kind"]> = new Set([
  "diskFull",
  "diskStalled",
  "applyStalled",
  "replicationStalled",
]);
const CUT_OFF = "the links to the other members do not carry log entries";

/**
 * Decides when a member sends its clients to the others. etcd exits on a full disk, which moves its clients. A member that
 * survives would instead keep a share of their calls and watches, and fail or stall them.
 *
 * Requests that need current data are redirected while both of these hold:
 *
 * 1. The member has lagged with a fault that stops its apply for two election timeouts, and is still catching up. A full
 *    disk needs no such delay, because it is no pause. Load alone never redirects, because the others would get that load next.
 * 2. A quorum of other voters reports no such fault and serves a linearizable read. So members never redirect to each other,
 *    and one that is alone or no worse off serves what it can.
 *
 * A member that is cut off cannot ask its peers. It redirects without (2), because it has no leader and could serve nothing.
 * Requests that need only local state are never redirected, so an operator can still diagnose and repair the member.
 */
export class Redirector {
  #error: RedirectError | undefined;
  readonly #options: RedirectorOptions;
  readonly #delayTicks: number;
  readonly #listeners = new Set<(error: RedirectError) => void>();
  /** The last answer of each voter to the question whether it serves, since the lag began. */
  readonly #isServing = new Map<bigint, boolean>();
  readonly #querying = new Set<bigint>();
  #cause = "";
  /**
   * Rises with each tick of a fault since the member fell behind, and falls with each other one. A paused process has no
   * ticks, and has not read its peers' messages.
   */
  #ticks = 0;
  #nextQueryMs = 0;

  constructor(options: RedirectorOptions) {
    this.#options = options;
    this.#delayTicks = Math.max(2 * options.electionTicks, DELAY_MS_MIN / options.tickMs);
  }

  /** Set while requests that need current data are redirected. */
  get error(): RedirectError | undefined {
    return this.#error;
  }

  /**
   * Set while the disk is full and the other voters have space. A put would fail here in any case, so it is redirected
   * without the delay.
   */
  get spaceError(): RedirectError | undefined {
    const { voters, needsSpaceAlarm } = this.#options;
    if (!this.#isDiskFull || needsSpaceAlarm()) return undefined;
    const { others, count } = voters();
    if (others.length < quorumSize(count)) return undefined;
    const reason = `${FAILOVER_REFUSAL}the disk is full: ${EtcdErrors.noSpace.message}`;
    return new RedirectError(EtcdErrors.noSpace, reason);
  }

  /** Calls `listener` on every tick while `error` is set. */
  onRedirect(listener: (error: RedirectError) => void): void {
    this.#listeners.add(listener);
  }

  /** Call on every tick. */
  tick(nowMs: number): void {
    this.#countFaultyTicks();
    if (this.#ticks < this.#delayTicks) {
      this.#isServing.clear();
      return this.#setMessage(undefined);
    }
    if (nowMs >= this.#nextQueryMs) {
      this.#nextQueryMs = nowMs + QUERY_INTERVAL_MS;
      for (const { id } of this.#options.voters().others) void this.#query(id);
    }
    this.#setMessage(this.#describe());
  }

  get #isDiskFull(): boolean {
    return this.#options.faults().some(({ kind }) => kind === "diskFull");
  }

  #countFaultyTicks(): void {
    const { faults, isLagging, isCutOff } = this.#options;
    if (!isCutOff() && !isLagging()) {
      this.#ticks = 0;
      return;
    }
    const cause = isCutOff()
      ? CUT_OFF
      : faults().find(({ kind }) => STOPS_APPLY.has(kind))?.message;
    if (cause === undefined) {
      this.#ticks = Math.max(0, this.#ticks - 1);
      return;
    }
    this.#cause = cause;
    if (++this.#ticks < this.#delayTicks && !this.#isDiskFull) return;
    this.#ticks = this.#delayTicks + CATCH_UP_MS_MAX / this.#options.tickMs;
  }

  #describe(): string | undefined {
    const { others, count } = this.#options.voters();
    const serving = others.filter(({ id }) => this.#isServing.get(id) === true);
    const candidates = this.#options.isCutOff() ? others : serving;
    if (candidates.length < quorumSize(count)) return undefined;
    const names = candidates.map(({ id, name }) => name || formatId(id));
    return `${FAILOVER_REFUSAL}${this.#cause}; try ${names.join(" or ")}`;
  }

  #setMessage(message: string | undefined): void {
    const { onChange, log } = this.#options;
    if (message === undefined) {
      if (this.#error === undefined) return;
      log.info("serving all clients again");
      return onChange((this.#error = undefined));
    }
    if (this.#error === undefined)
      log.warn("sending clients to other members", { reason: this.#cause });
    if (message !== this.#error?.message) {
      this.#error = new RedirectError({ code: GrpcCode.Unavailable, message }, message);
    }
    onChange(this.#error);
    for (const listener of this.#listeners) listener(this.#error);
  }

  /** Never rejects. */
  async #query(id: bigint): Promise<void> {
    if (this.#querying.has(id)) return;
    this.#querying.add(id);
    const report = await this.#options.transport
      .peer(id)
      ?.diagnose()
      .catch(() => undefined);
    this.#querying.delete(id);
    const hasFault = report?.details.health?.faults.some(({ kind }) => STOPS_APPLY.has(kind));
    this.#isServing.set(id, report?.isReady === true && !report.readError && hasFault !== true);
  }
}
