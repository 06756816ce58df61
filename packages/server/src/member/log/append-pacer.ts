/**
 * Paces a leader's appends. A follower's in-flight window grows by what it has acknowledged within about one election
 * timeout. It thus fills any link whose round trip is shorter than that, and queues no more than that on a thin one.
 * While appends wait for the socket, a window only decays: the link or the follower is then the limit, and a larger window would
 * just hold more copies of the entries in the leader's memory. However large the windows are, one event-loop iteration encodes a
 * bounded amount.
 */
import type { Clock } from "../../base/env/env.ts";
import type { NodeId } from "../../consensus/raft/messages.ts";
import type { RawNode } from "../../consensus/raft/raw-node.ts";
import { resumeAppends } from "../../consensus/raft/replication/send.ts";

export interface AppendPacerOptions {
  readonly clock: Pick<Clock, "defer">;
  readonly electionTicks: number;
  /** See `RaftDriver.run`. */
  readonly run: (action: (node: RawNode) => void) => void;
  readonly node: RawNode;
  /** See `Transport.queuedBytes`. */
  readonly queuedBytes: (id: NodeId) => number;
}

const BURST_BYTES = 4 * 1024 * 1024;
/** A burst that was written just now is no sign of a bottleneck. */
const QUEUED_BYTES_MAX = 2 * BURST_BYTES;
/** Bounds the memory for a follower's appends, and keeps them below what the transport queues for a peer. */
const WINDOW_GROWTH_MAX = 12;

export class AppendPacer {
  readonly #options: AppendPacerOptions;
  #spentBytes = 0;
  #isScheduled = false;

  constructor(options: AppendPacerOptions) {
    this.#options = options;
  }

  /** See `Backlog.spend`. */
  spend(bytes: number): boolean {
    this.#spentBytes += bytes;
    if (this.#spentBytes < BURST_BYTES) return true;
    this.resume();
    return false;
  }

  /** Sends the appends that had to wait, at the end of this event-loop iteration. */
  resume(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.clock.defer(() => {
      this.#isScheduled = false;
      this.#spentBytes = 0;
      this.#options.run(({ raft }) => resumeAppends(raft));
    });
  }

  /** Call on every Raft tick. */
  tick(): void {
    const { node, electionTicks, queuedBytes } = this.#options;
    for (const { id, inflights } of node.raft.tracker.ordered) {
      inflights.resize(
        1 - 1 / electionTicks,
        WINDOW_GROWTH_MAX,
        queuedBytes(id) <= QUEUED_BYTES_MAX,
      );
    }
  }
}
