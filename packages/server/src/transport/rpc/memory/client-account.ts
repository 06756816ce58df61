/** The memory that one client connection keeps for as long as it likes: that of its open-ended calls and watchers. */

/** A stream above this size is large because of its watchers. */
const LARGE_CHARGE_BYTES = 64 * 1024;
/** A connection that holds more than this many times its dominant size is large because of its number of streams. */
const FEW_STREAMS = 32;

/** The heap of one call. */
export interface Charge {
  /** Changes only through the account. */
  bytes: number;
  /** Frees up to about `bytes`, or ends the call. */
  readonly shed: (bytes: number) => void;
}

/** Sizes in one class differ by less than a factor of 2. Returns the lowest size of the class. */
export function sizeClass(bytes: number): number {
  if (bytes < 1) return 0;
  // A survey classifies every stream of a connection, and the shift is several times faster.
  return bytes < 2 ** 30 ? 1 << (31 - Math.clz32(bytes)) : 2 ** Math.floor(Math.log2(bytes));
}

/**
 * Returns the size class that takes the most memory. A leak is either one large item or many similar ones, so the largest
 * item need not be its source.
 */
export function dominantClass<Item extends { readonly bytes: number }>(
  items: Iterable<Item>,
  overheadOf: (item: Item) => number = () => 0,
): number {
  const totals = new Map<number, number>();
  for (const item of items) {
    const key = sizeClass(item.bytes);
    totals.set(key, (totals.get(key) ?? 0) + item.bytes + overheadOf(item));
  }
  return [...totals].sort(([, a], [, b]) => b - a)[0]?.[0] ?? 0;
}

/** The first watcher of its stream, a further one, or one that has been refused before and is waiting. */
type WatcherKind = "first" | "further" | "suspended";

/** The sum of all accounts. */
export interface AccountTotals {
  add(bytes: number): void;
  onWatcherRefused(isRepeated: boolean): void;
}

export class ClientAccount {
  /** The sum of the charges. */
  bytes = 0;
  /** From the oldest to the newest. */
  readonly #charges = new Set<Charge>();
  #totals: AccountTotals | undefined;
  /** The dominant class of the charges, while the connection is a source of memory pressure. */
  #restrictedClass: number | undefined = undefined;

  constructor(totals: AccountTotals) {
    this.#totals = totals;
  }

  charge(bytes: number, shed: Charge["shed"]): Charge {
    const charge = { bytes: 0, shed };
    this.#charges.add(charge);
    this.resize(charge, bytes);
    return charge;
  }

  resize(charge: Charge, bytes: number): void {
    if (!this.#charges.has(charge)) return;
    const change = bytes - charge.bytes;
    charge.bytes = bytes;
    this.bytes += change;
    this.#totals?.add(change);
  }

  release(charge: Charge): void {
    this.resize(charge, 0);
    this.#charges.delete(charge);
  }

  /** Takes the account out of the total. */
  close(): void {
    this.#totals?.add(-this.bytes);
    this.#totals = undefined;
  }

  setRestricted(isRestricted: boolean): void {
    this.#restrictedClass = isRestricted ? dominantClass(this.#charges) : undefined;
  }

  /**
   * Several applications can share a connection, as behind a proxy. So if its watchers leak, only its large streams may not
   * add another one, and if its streams leak, only the new ones.
   */
  refusesWatcher(charge: Charge, kind: WatcherKind): boolean {
    const restricted = this.#restrictedClass;
    if (restricted === undefined) return false;
    const isRefused =
      kind === "first"
        ? this.bytes > restricted * FEW_STREAMS
        : restricted >= LARGE_CHARGE_BYTES && charge.bytes >= restricted / 2;
    if (isRefused) this.#totals?.onWatcherRefused(kind === "suspended");
    return isRefused;
  }

  /** Starts with the newest calls, because the oldest predate the leak. Returns the bytes that are freed. */
  shed(bytes: number): number {
    const before = this.bytes;
    const dominant = dominantClass(this.#charges);
    for (const charge of [...this.#charges].reverse()) {
      const remaining = bytes - (before - this.bytes);
      if (remaining <= 0) break;
      if (sizeClass(charge.bytes) === dominant) charge.shed(remaining);
    }
    return before - this.bytes;
  }
}
