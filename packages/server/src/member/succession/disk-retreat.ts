/**
 * Transfers leadership away from a leader whose disk has stalled. Such a leader still sends heartbeats, so no
 * follower starts an election, but it cannot apply entries and so serves neither client requests nor lease
 * keep-alives.
 *
 * The transfer does not depend on the local disk. The transferee and a quorum to elect it must already have
 * synced the stalled write, which also shows that their disks are faster. If all disks are slow, either no
 * member qualifies or transfers back off exponentially.
 */
import type { Candidates } from "./candidates.ts";
import type { GrowingPause } from "./growing-pause.ts";
import type { HangingDisk } from "./hanging-disk.ts";

export interface DiskRetreatOptions {
  readonly disk: Pick<HangingDisk, "write">;
  readonly candidates: Pick<Candidates, "list" | "isQuorum">;
  /** The backoff between transfers for different stalls. */
  readonly pause: GrowingPause;
  readonly handOverTo: (id: bigint) => void;
}

export class DiskRetreat {
  readonly #options: DiskRetreatOptions;
  /** The stalled write that triggered the transfer, and the transferees attempted for it. */
  #cause: HangingDisk["write"];
  readonly #asked = new Set<bigint>();

  constructor(options: DiskRetreatOptions) {
    this.#options = options;
  }

  /** Call on every tick while this member is the leader and no transfer is in progress. */
  tick(nowMs: number): void {
    const { disk, candidates, handOverTo } = this.#options;
    const { write } = disk;
    if (write === undefined) return;
    const quicker = candidates.list().filter(({ match }) => match >= write.lastIndex);
    if (!candidates.isQuorum(quicker.length) || !this.#mayRetreat(write, nowMs)) return;
    // Try the next candidate, in case the previous transferee has just failed.
    const successor = quicker.find(({ id }) => !this.#asked.has(id));
    if (successor === undefined) return;
    this.#asked.add(successor.id);
    handOverTo(successor.id);
  }

  #mayRetreat(write: HangingDisk["write"], nowMs: number): boolean {
    if (write === this.#cause) return true;
    const { pause } = this.#options;
    if (!pause.isOver(nowMs)) return false;
    pause.begin(nowMs);
    this.#cause = write;
    this.#asked.clear();
    return true;
  }
}
