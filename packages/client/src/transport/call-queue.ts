/** The calls of a channel that have yet to start. */
import { OrderedQueue } from "./ordered-queue.ts";

/** A resumed stream is one that reopens after a failure, which all watches of a member do at once. */
export type CallKind = "probe" | "renewal" | "resumed" | "other";

/** Calls of one kind keep their order. The kinds take turns, so that a burst of one delays no other. */
export class CallQueue<Call extends { readonly kind: CallKind }> {
  size = 0;
  readonly #byKind: Partial<Record<CallKind, OrderedQueue<Call>>> = {};
  readonly #queues: OrderedQueue<Call>[] = [];
  #next = 0;

  add(call: Call): void {
    let queue = this.#byKind[call.kind];
    if (queue === undefined)
      this.#queues.push((queue = this.#byKind[call.kind] = new OrderedQueue()));
    queue.add(call);
    this.size++;
  }

  delete(call: Call): void {
    if (this.#byKind[call.kind]?.delete(call) === true) this.size--;
  }

  /** The queue must not be empty. */
  shift(): Call {
    this.size--;
    for (;;) {
      this.#next = (this.#next + 1) % this.#queues.length;
      const call = this.#queues[this.#next]!.shift();
      if (call !== undefined) return call;
    }
  }
}
