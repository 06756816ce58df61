/**
 * Generates IDs for proposals and read rounds that are unique across the cluster and across restarts, like
 * etcd's idutil: 16 bits of member ID, 40 bits initialized to the start time in milliseconds, and an 8-bit
 * counter that carries into them. IDs repeat after a restart only if the member averaged 256 IDs per
 * millisecond since its last start.
 */
const LOW_BITS = 48n;
const COUNTER_BITS = 8n;
const SUFFIXES = 2 ** 48;

export class RequestIds {
  readonly #prefix: bigint;
  readonly #end: bigint;
  /** A number rather than a bigint, because incrementing it is several times cheaper. */
  #suffix: number;

  constructor(memberId: bigint, startWallMs: number) {
    this.#prefix = BigInt.asUintN(16, memberId) << LOW_BITS;
    this.#end = this.#prefix + BigInt(SUFFIXES);
    const milliseconds = BigInt.asUintN(40, BigInt(Math.trunc(startWallMs)));
    this.#suffix = Number(BigInt.asUintN(48, milliseconds << COUNTER_BITS));
  }

  /** False if another member has generated the ID. */
  isOwn(id: bigint): boolean {
    return id >= this.#prefix && id < this.#end;
  }

  next(): bigint {
    this.#suffix = (this.#suffix + 1) % SUFFIXES;
    return this.#prefix | BigInt(this.#suffix);
  }
}
