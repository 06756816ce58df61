/**
 * Holds the connection in use for one endpoint, without I/O. Behind a name or a load balancer, a new connection may lead to
 * another member. During a fault, the slot therefore opens a spare connection, which replaces the current one only if it does
 * better in a probe. A client of a single member thus keeps its connection.
 *
 * A connection with earlier certificates keeps the old identity, and blocks the end of a CA rotation. A spare that does as well
 * replaces it, so a certificate that the cluster does not trust yet causes no outage.
 */
import type { Connection } from "../transport/connection.ts";
import type { Rotation, TransportOptions } from "../transport/options.ts";
import { EndpointBackends } from "./endpoint-backends.ts";
import { type EndpointHealth, Rank } from "./endpoint-health.ts";

export interface SlotEnv {
  readonly random: () => number;
  /** Returns a connection that has yet to connect. */
  readonly open: (name: string, backends: EndpointBackends, spare?: Spare) => EndpointHealth;
  readonly hasOldCertificates: (connection: Connection) => boolean;
  readonly isForeign: (health: EndpointHealth) => boolean;
  readonly log: TransportOptions["log"];
}

export interface Spare {
  readonly rotation: Rotation | undefined;
}

/** A call waits for this many spares before it settles for a connection with a fault. */
const FIRST_SPARES = 4;
/** The delay before a spare is half of the search's duration, within limits. */
const DELAY_MS_MIN = 250;
const DELAY_MS_MAX = 5000;
/** A member's own URL rarely leads to another, so an election should not make every client dial it. */
const DIRECT_DELAY_MS_MIN = 2500;
/** A connection that has delivered a response, or a part of a large one, within this time is busy, and not broken. */
const BUSY_MS = 2000;

interface Search {
  readonly startedAt: number;
  dialedAt: number;
  wantedAt: number;
  dials: number;
  /** True if a call needs a second connection for a hedge, although the current one has no fault. */
  isForHedge: boolean;
}

export class EndpointSlot {
  readonly backends: EndpointBackends = new EndpointBackends();
  current: EndpointHealth;
  /** When the endpoint was last chosen for a call. */
  usedAt: number = -Infinity;
  readonly #name: string;
  readonly #env: SlotEnv;
  #spare: EndpointHealth | undefined;
  #search: Search | undefined;
  #offset: number;

  constructor(name: string, env: SlotEnv) {
    this.#name = name;
    this.#env = env;
    // The clients of a failed member should spread over the other addresses.
    this.#offset = Math.floor(env.random() * 2 ** 16);
    this.current = env.open(name, this.backends);
  }

  get connections(): EndpointHealth[] {
    return this.#spare === undefined ? [this.current] : [this.current, this.#spare];
  }

  /** True until the first spares of a search for another member have all failed. */
  get isSearching(): boolean {
    if (this.#search === undefined || this.backends.isDirect || !this.#needsOther()) return false;
    return this.#search.dials < FIRST_SPARES + (this.#spare === undefined ? 0 : 1);
  }

  get needsTicks(): boolean {
    return this.#spare !== undefined || this.current.isChecking || this.#isOutdated();
  }

  /** Looks for a better connection if one is needed. Call repeatedly while that is so. */
  redial(now: number, isForHedge = false): void {
    if (!this.current.connection.isReady) return;
    if (!isForHedge && !this.#isFaulty() && !this.#isOutdated()) return;
    this.#search ??= { startedAt: now, dialedAt: now, wantedAt: now, dials: 0, isForHedge };
    this.#search.wantedAt = now;
    this.#search.isForHedge ||= isForHedge;
    this.advance(now);
  }

  onTick(activeMs: number, now: number): void {
    for (const health of this.connections) health.onTick(activeMs, now);
    if (this.#isOutdated()) this.redial(now);
  }

  /** Judges the spare, and opens the next one when it is due. */
  advance(now: number): void {
    const search = this.#search;
    if (search === undefined) return;
    const isWanted = now - search.wantedAt <= DELAY_MS_MAX;
    search.isForHedge &&= isWanted;
    const needsOther = this.#needsOther();
    if (!needsOther && !this.#isOutdated()) return this.endSearch();
    if (!isWanted) return this.#closeSpare();
    const spare = this.#spare;
    if (spare !== undefined) {
      const isOwn = spare.clusterId !== undefined && !this.#env.isForeign(spare);
      const isProbed = spare.probedAt > -Infinity && (isOwn || !spare.isIdentifying);
      if (isProbed && needsOther && this.#isBetter(spare, now)) return this.#promote(spare, true);
      if (isProbed && this.#isOutdated() && this.#isAsGood(spare))
        return this.#promote(spare, false);
      if (isProbed || spare.connection.hasFailed) this.#rejectSpare(needsOther);
      // A spare whose probe is overdue may still pass it, until the next one is due.
      else if (!spare.isOverdue || !needsOther) return spare.probe(DELAY_MS_MAX, now);
    }
    const minMs = this.backends.isDirect && needsOther ? DIRECT_DELAY_MS_MIN : DELAY_MS_MIN;
    const delayMs = Math.max(minMs, (search.dialedAt - search.startedAt) / 2);
    if (now - search.dialedAt >= Math.min(delayMs, DELAY_MS_MAX)) this.#dial(search, now);
  }

  endSearch(): void {
    this.#search = undefined;
    this.#closeSpare();
  }

  #isFaulty(): boolean {
    return this.current.fault?.confirmedAt !== undefined || this.#env.isForeign(this.current);
  }

  #needsOther(): boolean {
    return this.#search?.isForHedge === true || this.#isFaulty();
  }

  #isOutdated(): boolean {
    return this.#env.hasOldCertificates(this.current.connection);
  }

  #isBetter(spare: EndpointHealth, now: number): boolean {
    const { current } = this;
    const { isForeign } = this.#env;
    if (spare.clusterId === undefined) return false;
    // Only the current connection takes part in the vote that recognizes a restore.
    if (isForeign(spare)) return isForeign(current) && spare.clusterId !== current.clusterId;
    if (isForeign(current)) return spare.clusterId !== 0n;
    if (spare.rank === Rank.healthy && this.backends.isShared) return true;
    // The member has recovered, which the next probe on the current connection will show too.
    const isSameMember = spare.memberId !== undefined && spare.memberId === current.memberId;
    if (isSameMember && current.rank !== Rank.unresponsive) return false;
    // The probe is queued behind a burst of calls or a download, which a move would request from the same member again.
    const receivedAt = Math.max(current.calls.receivedAt, current.transferAt);
    if (isSameMember && now - receivedAt < BUSY_MS) return false;
    return spare.rank < Math.min(current.rank, Rank.rejecting);
  }

  #isAsGood(spare: EndpointHealth): boolean {
    const { clusterId, rank } = this.current;
    if (spare.clusterId === undefined || spare.rank > rank) return false;
    return spare.clusterId === clusterId || !this.#env.isForeign(spare);
  }

  #dial(search: Search, now: number): void {
    // A round-robin proxy can give the same request of every spare's probe to the member that does not respond.
    const mayBeInStep =
      search.dials > 1 && this.#spare?.isOverdue === true && !this.backends.isDirect;
    if (mayBeInStep && this.#env.random() < 0.5) this.current.actions.shiftRotation();
    this.#closeSpare();
    search.dials++;
    search.dialedAt = now;
    const rotation: Rotation = {
      offset: this.#offset++,
      // The address may itself be a balancer, so later spares include it.
      failed: search.dials === 1 ? this.current.connection.remoteAddress : undefined,
      onResolved: (addresses) => this.backends.setAddresses(addresses),
    };
    this.#spare = this.#env.open(this.#name, this.backends, {
      rotation: this.#needsOther() ? rotation : undefined,
    });
    this.#spare.actions.connect();
  }

  /** Calls leave the old connection only if it is worse. Otherwise they finish on it, and only streams move. */
  #promote(spare: EndpointHealth, isBetter: boolean): void {
    if (isBetter) this.current.retire();
    if (isBetter && this.#env.random() < 0.5) spare.actions.shiftRotation();
    this.current = spare;
    this.#spare = undefined;
    if (!this.#isFaulty()) this.#search = undefined;
    spare.actions.promote();
  }

  #rejectSpare(isFaultExpected: boolean): void {
    this.#closeSpare();
    if (isFaultExpected) return;
    this.#env.log?.("warn", "failed to connect with the new certificates", { target: this.#name });
  }

  #closeSpare(): void {
    const spare = this.#spare;
    this.#spare = undefined;
    spare?.retire();
    spare?.actions.close();
  }
}
