/** When watched events happened. */
import { EtcdError } from "@kvorum/proto";
import type { Store } from "../../keyspace/pages.ts";

/**
 * Kvorum knows the time of each revision. Other servers do not, so new events have the time of their arrival, and
 * events from before the watch have none.
 */
export class EventTimes {
  readonly #store: Store;
  #last: { readonly revision: number; readonly time: number | undefined } | undefined;
  #isKnown = true;
  /** Later revisions are new. */
  #start = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  /** `revision` was the newest one when the watch began. */
  begin(revision: number): void {
    this.#start = revision;
  }

  /** Milliseconds since the Unix epoch. */
  async timeOf(revision: number): Promise<number | undefined> {
    if (this.#last?.revision !== revision) {
      const arrival = revision > this.#start ? Date.now() : undefined;
      this.#last = { revision, time: (await this.#ask(revision)) ?? arrival };
    }
    return this.#last.time;
  }

  async #ask(revision: number): Promise<number | undefined> {
    if (!this.#isKnown) return undefined;
    const { client, call } = this.#store;
    try {
      const { time } = await call((options) => client.history.revisionAt({ revision }, options));
      return time === 0 ? undefined : time;
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      this.#isKnown = false;
      return undefined;
    }
  }
}
