/**
 * Holds the connection in use for one endpoint. Behind a name or a load balancer, a new connection may lead to another
 * member. During a fault, the slot therefore opens a spare connection, which replaces the current one only if it does
 * better in a probe. A client of a single member thus keeps its connection.
 */
import type { Connection } from "../transport/connection.ts";
import type { ConnectionPool } from "../transport/connection-pool.ts";
import { EndpointBackends } from "./endpoint-backends.ts";
import { EndpointHealth, type HealthOptions, Rank } from "./endpoint-health.ts";

export interface SlotOptions extends Omit<HealthOptions, "backends"> {
  readonly pool: ConnectionPool;
  readonly isForeign: (health: EndpointHealth) => boolean;
}

/** The number of spares that may follow each other without a delay. */
const BURST = 4;
/** The time in which a slot earns one spare of a burst, so that recurring faults cause no flood of connections. */
const BURST_REFILL_MS = 1000;
/** After the burst, the delay is a fraction of the search's duration, within limits. */
const DELAYS = {
  shared: { fraction: 0.25, minMs: 250, maxMs: 5000 },
  unknown: { fraction: 1, minMs: 500, maxMs: 5000 },
  direct: { fraction: 1, minMs: 2500, maxMs: 30_000 },
} as const;
/** A spare is closed when no call or stream has asked for one for this long. */
const UNWANTED_MS = 5000;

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
  readonly #options: SlotOptions;
  #current: EndpointHealth;
  #spare: EndpointHealth | undefined;
  #search: Search | undefined;
  #refilledAt = 0;
  /** Starts at random, so that the clients of a failed member spread over the other addresses. */
  #offset = Math.floor(Math.random() * 2 ** 16);

  constructor(name: string, options: SlotOptions) {
    this.#options = options;
    this.#current = this.#track(options.pool.get(name));
  }

  get current(): EndpointHealth {
    return this.#current;
  }

  get connections(): EndpointHealth[] {
    return this.#spare === undefined ? [this.#current] : [this.#current, this.#spare];
  }

  /** True until the first spares of a search have all failed. */
  get isSearching(): boolean {
    if (this.#search === undefined || this.backends.isDirect) return false;
    return this.#search.dials < BURST + (this.#spare === undefined ? 0 : 1);
  }

  /** Looks for a better connection if the current one has a fault. Call repeatedly while one is needed. */
  redial(isForHedge = false): void {
    if (!this.#current.connection.isReady || !(isForHedge || this.#isFaulty())) return;
    const now = performance.now();
    this.#search ??= { startedAt: now, dialedAt: now, wantedAt: now, dials: 0, isForHedge };
    this.#search.wantedAt = now;
    this.#search.isForHedge ||= isForHedge;
    this.#advance();
  }

  /** Returns true while a spare is open. */
  tick(): boolean {
    this.#spare?.tick();
    this.#advance();
    return this.#spare !== undefined;
  }

  endSearch(): void {
    this.#search = undefined;
    this.#closeSpare();
  }

  /** Opens a further connection, which the caller must close or pass to `replace`. */
  openSuccessor(): EndpointHealth {
    return this.#track(this.#options.pool.open(this.#current.connection.endpoint.text), true);
  }

  /** Replaces a connection that has no fault, so its calls finish on it. Streams move, as from a removed endpoint. */
  replace(successor: EndpointHealth): void {
    this.endSearch();
    successor.usedAt = this.#current.usedAt;
    this.#current = successor;
    this.#options.pool.replace(successor.connection);
    this.#options.onChange();
  }

  #track(connection: Connection, isSpare = false): EndpointHealth {
    return new EndpointHealth(connection, {
      ...this.#options,
      isSpare,
      backends: this.backends,
      onChange: () => {
        this.#options.onChange();
        this.#advance();
      },
    });
  }

  #isFaulty(): boolean {
    return this.#current.fault?.confirmedAt !== undefined || this.#options.isForeign(this.#current);
  }

  #advance(): void {
    const search = this.#search;
    if (search === undefined) return;
    const isNeeded = search.isForHedge || this.#isFaulty();
    if (!isNeeded || this.#options.closed.aborted) return this.endSearch();
    const now = performance.now();
    if (now - search.wantedAt > UNWANTED_MS) return this.#closeSpare();
    const spare = this.#spare;
    if (spare !== undefined) {
      const isOwn = spare.clusterId !== undefined && !this.#options.isForeign(spare);
      const isProbed = spare.probedAt > -Infinity && (isOwn || !spare.isIdentifying);
      if (isProbed && this.#isBetter(spare)) return this.#promote(spare);
      if (isProbed || spare.connection.hasFailed) this.#closeSpare();
      // A spare whose probe is overdue may still pass it, until the next one is due.
      else if (!spare.isOverdue()) return spare.probe(UNWANTED_MS);
    }
    if (this.#isDue(search, now)) this.#dial(search, now);
  }

  #isBetter(spare: EndpointHealth): boolean {
    const current = this.#current;
    const { isForeign } = this.#options;
    if (spare.clusterId === undefined) return false;
    // Only the current connection takes part in the vote that recognizes a restore.
    if (isForeign(spare)) return isForeign(current) && spare.clusterId !== current.clusterId;
    if (isForeign(current)) return spare.clusterId !== 0n;
    if (spare.rank === Rank.healthy && this.backends.isShared) return true;
    // The member has recovered, which the next probe on the current connection will show too.
    const isSameMember = spare.memberId !== undefined && spare.memberId === current.memberId;
    if (isSameMember && current.rank !== Rank.unresponsive) return false;
    return spare.rank < Math.min(current.rank, Rank.rejecting);
  }

  #isDue({ startedAt, dialedAt, dials }: Search, now: number): boolean {
    const { isDirect, isShared } = this.backends;
    const hasCredit = this.#refilledAt - now <= (BURST - 1) * BURST_REFILL_MS;
    if (!isDirect && dials < BURST && hasCredit) return true;
    const indirect = isShared ? DELAYS.shared : DELAYS.unknown;
    const { fraction, minMs, maxMs } = isDirect ? DELAYS.direct : indirect;
    return now - dialedAt >= Math.min(maxMs, Math.max(minMs, fraction * (dialedAt - startedAt)));
  }

  #dial(search: Search, now: number): void {
    this.#closeSpare();
    search.dials++;
    search.dialedAt = now;
    const refilledAt = Math.max(this.#refilledAt, now) + BURST_REFILL_MS;
    this.#refilledAt = Math.min(refilledAt, now + BURST * BURST_REFILL_MS);
    const connection = this.#options.pool.open(this.#current.connection.endpoint.text, {
      offset: this.#offset++,
      // The address may itself be a balancer, so later spares include it.
      failed: search.dials === 1 ? this.#current.connection.remoteAddress : undefined,
      onResolved: (addresses) => this.backends.setAddresses(addresses),
    });
    this.#spare = this.#track(connection, true);
    connection.connect();
  }

  #promote(spare: EndpointHealth): void {
    const old = this.#current;
    this.#current = spare;
    this.#spare = undefined;
    if (!this.#isFaulty()) this.#search = undefined;
    spare.usedAt = old.usedAt;
    if (Math.random() < 0.5) spare.shiftRotation();
    old.retire();
    this.#options.pool.replace(spare.connection);
    this.#options.onChange();
  }

  #closeSpare(): void {
    const spare = this.#spare;
    this.#spare = undefined;
    spare?.retire();
    spare?.connection.close();
  }
}
