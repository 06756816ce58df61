/**
 * The memory that a server keeps for all its connections together: unfinished requests, header blocks,
 * unsent responses. Each connection has limits of its own; this budget stops many connections that stay
 * just below theirs.
 *
 * When requests take a quarter of the budget, flow control holds long messages back. At three quarters,
 * connections that keep more than `SPARED_BYTES` are refused new streams. Above the whole budget, streams
 * with unsent responses are reset; if that is not enough, the connection that keeps the most is closed, then
 * the next. Smaller connections are spared, so the total is bounded by the budget plus `SPARED_BYTES` for
 * each connection.
 */
import type { Clock } from "../../env/env.ts";
import { SPARED_BYTES, THROTTLE_SHARE, TIGHT_SHARE } from "./limits.ts";

/** The ways in which a connection can free memory. */
export interface MemoryHolder {
  /** Resets streams until their unsent responses add up to `bytes`. */
  shed(bytes: number): void;
  /** Closes the connection. Called at most once. */
  close(): void;
}

/** The memory of one connection. */
export class MemoryAccount {
  readonly #budget: MemoryBudget;
  readonly holder: MemoryHolder;
  #responseBytes = 0;
  #loanedBytes = 0;
  #bytes = 0;

  constructor(budget: MemoryBudget, holder: MemoryHolder) {
    this.#budget = budget;
    this.holder = holder;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Updates the memory that the connection keeps, of which `responseBytes` wait in its streams. */
  set(bytes: number, responseBytes: number): void {
    this.#budget.responseBytes += responseBytes - this.#responseBytes;
    this.#responseBytes = responseBytes;
    if (bytes === this.#bytes) return;
    const grown = bytes - this.#bytes;
    this.#bytes = bytes;
    this.#budget.grow(grown);
  }

  /** Updates the receive window that the connection has lent to long messages. */
  setLoaned(bytes: number): void {
    this.#budget.loanedBytes += bytes - this.#loanedBytes;
    this.#loanedBytes = bytes;
  }

  get isThrottled(): boolean {
    return this.#budget.isThrottled;
  }

  /** Called when the connection has closed. Memory that its running handlers keep still counts. */
  drop(): void {
    this.#budget.drop(this);
  }

  /** True if the connection should take on nothing more. */
  get isOverdrawn(): boolean {
    return this.#budget.isTight && this.#bytes > SPARED_BYTES;
  }
}

export class MemoryBudget {
  readonly #bytesMax: number;
  readonly #clock: Pick<Clock, "defer">;
  readonly #accounts = new Set<MemoryAccount>();
  #used = 0;
  /** For accounts: the part of the memory that resetting streams would free. */
  responseBytes = 0;
  /** For accounts: data that clients have been invited to send. */
  loanedBytes = 0;
  #isReliefDue = false;

  constructor(bytesMax: number, clock: Pick<Clock, "defer">) {
    this.#bytesMax = bytesMax;
    this.#clock = clock;
  }

  get usedBytes(): number {
    return this.#used;
  }

  get isThrottled(): boolean {
    return this.#used - this.responseBytes + this.loanedBytes > this.#bytesMax * THROTTLE_SHARE;
  }

  get isTight(): boolean {
    const max = this.#bytesMax;
    return this.#used > max || this.#used - this.responseBytes > max * TIGHT_SHARE;
  }

  open(holder: MemoryHolder): MemoryAccount {
    const account = new MemoryAccount(this, holder);
    this.#accounts.add(account);
    return account;
  }

  /** For accounts: excludes an account from being closed. */
  drop(account: MemoryAccount): void {
    this.#accounts.delete(account);
  }

  /** For accounts: counts further memory; negative when it is freed. */
  grow(bytes: number): void {
    this.#used += bytes;
    if (this.#used <= this.#bytesMax || this.#isReliefDue) return;
    this.#isReliefDue = true;
    // Deferred, because a connection may be in the middle of its work.
    this.#clock.defer(() => this.#relieve());
  }

  #relieve(): void {
    if (this.#used > this.#bytesMax) this.#shed();
    this.#isReliefDue = false;
    while (this.#used > this.#bytesMax) {
      const greediest = this.#greediest();
      if (greediest === undefined) return;
      this.drop(greediest);
      greediest.holder.close();
    }
  }

  /** Frees more than necessary, so that the next response does not exhaust the budget again. */
  #shed(): void {
    const large = [...this.#accounts].filter(({ bytes }) => bytes > SPARED_BYTES);
    for (const { holder } of large.sort((a, b) => b.bytes - a.bytes)) {
      const excess = this.#used - this.#bytesMax * TIGHT_SHARE;
      if (excess <= 0) return;
      holder.shed(excess);
    }
  }

  #greediest(): MemoryAccount | undefined {
    let greediest: MemoryAccount | undefined;
    let most = SPARED_BYTES;
    for (const account of this.#accounts) {
      if (account.bytes <= most) continue;
      most = account.bytes;
      greediest = account;
    }
    return greediest;
  }
}
