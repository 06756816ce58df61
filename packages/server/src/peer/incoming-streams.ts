/**
 * The streams that peers have opened to us, by member id. The peer may still be unknown: a joining member can
 * dial before this member has applied the entry that adds it.
 */
import type { Socket } from "node:net";
import type { Clock } from "../env/env.ts";
import type { NodeId } from "../raft/messages.ts";

interface PeerStreams {
  /** Briefly holds two sockets when the peer redials. */
  readonly sockets: Set<Socket>;
  readonly sinceMs: number;
}

export class IncomingStreams {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #streams = new Map<NodeId, PeerStreams>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  add(id: NodeId, socket: Socket): void {
    const streams = this.#streams.get(id);
    if (streams !== undefined) streams.sockets.add(socket);
    else {
      this.#streams.set(id, { sockets: new Set([socket]), sinceMs: this.#clock.monotonicMs() });
    }
  }

  remove(id: NodeId, socket: Socket): void {
    const streams = this.#streams.get(id);
    streams?.sockets.delete(socket);
    if (streams?.sockets.size === 0) this.#streams.delete(id);
  }

  /**
   * Returns the monotonic time in ms since which the peer has been continuously connected, or undefined if it
   * has no stream.
   */
  activeSince(id: NodeId): number | undefined {
    return this.#streams.get(id)?.sinceMs;
  }

  /** Bytes received on the streams that are still open. */
  receivedBytes(id: NodeId): number {
    const sockets = [...(this.#streams.get(id)?.sockets ?? [])];
    return sockets.reduce((total, socket) => total + socket.bytesRead, 0);
  }

  close(id: NodeId): void {
    for (const socket of this.#streams.get(id)?.sockets ?? []) socket.destroy();
  }

  closeAll(): void {
    for (const id of this.#streams.keys()) this.close(id);
  }
}
