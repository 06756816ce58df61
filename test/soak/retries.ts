/** Retries transient errors, and counts the requests that a member has rejected with `too many requests`. */
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { classifyError, isTransient } from "@kvorum/proto";

const ATTEMPTS = 100;
/** A member may reject requests while it catches up, but etcd's clients pass each rejection on to the application. */
const REJECTIONS_PER_REQUEST_MAX = 0.01;

export class Retries {
  #requests = 0;
  #rejections = 0;

  async run<T>(request: () => Promise<T>): Promise<T> {
    this.#requests++;
    for (let attempt = 1; ; attempt++) {
      try {
        return await request();
      } catch (error) {
        if (!isTransient(error, "overloaded") || attempt === ATTEMPTS) throw error;
        if (classifyError(error) === "overloaded") this.#rejections++;
        await pause(200);
      }
    }
  }

  get summary(): string {
    return `${this.#rejections} retries after "too many requests" in ${this.#requests} requests`;
  }

  assertFewRejections(): void {
    assert.ok(this.#rejections <= this.#requests * REJECTIONS_PER_REQUEST_MAX, this.summary);
  }
}
