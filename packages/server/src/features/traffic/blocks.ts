/** The clients whose requests this member rejects for a while after they were killed. */
import { ClientBlock } from "@kvorum/proto";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { clientName, splitClientName } from "./usage-window.ts";

export const BLOCK_MS_MAX = 3_600_000;
const BLOCKS_MAX = 1024;

/** An empty field matches any value. */
export interface BlockTarget {
  readonly user: string;
  readonly address: string;
}

export class Blocks {
  /** The end of each block, by `clientName`. */
  readonly #ends = new Map<string, number>();

  has(user: string, address: string): boolean {
    const ends = this.#ends;
    if (ends.size === 0) return false;
    const isAddressBlocked = ends.has(clientName("", address));
    return (
      isAddressBlocked || ends.has(clientName(user, "")) || ends.has(clientName(user, address))
    );
  }

  add({ user, address }: BlockTarget, nowMs: number, remainingMs: number): ClientBlock {
    const name = clientName(user, address);
    if (this.#ends.size >= BLOCKS_MAX && !this.#ends.has(name)) {
      const reason = `the member already blocks ${BLOCKS_MAX} clients: unblock one first`;
      throw failedPrecondition(reason);
    }
    this.#ends.set(name, nowMs + remainingMs);
    return ClientBlock.create({ user, address, remainingMs });
  }

  list({ user, address }: BlockTarget, nowMs: number): ClientBlock[] {
    return [...this.#ends]
      .map(([name, endMs]) => {
        const remainingMs = Math.max(0, Math.ceil(endMs - nowMs));
        return ClientBlock.create({ ...splitClientName(name), remainingMs });
      })
      .filter((block) => ["", block.user].includes(user) && ["", block.address].includes(address));
  }

  /** Returns the blocks that were removed. */
  remove(filter: BlockTarget, nowMs: number): ClientBlock[] {
    const blocks = this.list(filter, nowMs);
    for (const { user, address } of blocks) this.#ends.delete(clientName(user, address));
    return blocks;
  }

  tick(nowMs: number): void {
    for (const [name, endMs] of this.#ends) if (endMs <= nowMs) this.#ends.delete(name);
  }
}
