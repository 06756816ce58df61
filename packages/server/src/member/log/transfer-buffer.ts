/**
 * Buffers proposals that peers forwarded during or just after a leader transfer, so that they can be passed
 * to the next leader. Otherwise their clients would get no response until they time out. A proposal that is
 * restricted to its term is accepted only if the transfer is aborted, and is otherwise retried by its proposer.
 */
import { entriesSize } from "../../consensus/raft/log/entry-size.ts";
import type { Message } from "../../consensus/raft/messages.ts";

/** Slightly below the request timeout, so that a proposal is not submitted after its client has given up. */
const HOLD_MS = 5_000;
const BYTES_MAX = 64 * 1024 * 1024;

export class TransferBuffer {
  #messages: Message[] = [];
  #bytes = 0;
  /** When each message expires. The deadline is not reset if the message is rejected and buffered again. */
  readonly #deadlineMs = new WeakMap<Message, number>();

  /** Drops the message if the buffer is full. */
  add(message: Message, nowMs: number): void {
    const bytes = entriesSize(message.entries);
    if (this.#bytes + bytes > BYTES_MAX) return;
    this.#bytes += bytes;
    this.#messages.push(message);
    if (!this.#deadlineMs.has(message)) this.#deadlineMs.set(message, nowMs + HOLD_MS);
  }

  /** Empties the buffer and returns the messages that have not expired and are valid in `term`. */
  take(nowMs: number, term = 0): Message[] {
    if (this.#messages.length === 0) return [];
    const unexpired = this.#messages.filter(
      (message) =>
        this.#deadlineMs.get(message)! > nowMs && (message.term === 0 || message.term >= term),
    );
    this.#messages = [];
    this.#bytes = 0;
    return unexpired;
  }
}
