import type { Event, WatchResponse } from "@kvorum/proto";

/**
 * Tracks the progress of a watch, so that it resumes after a broken stream without missing or repeating events.
 *
 * The server splits the events of one revision over several responses only if it marks them as fragments.
 * Fragments are held back until they are complete. Delivered events therefore always end with a whole
 * revision, and the watch resumes at the next one.
 */
export class WatchPosition {
  #nextRevision: number;
  #idleRevision = 0;
  #isCreated = false;
  #fragments: Event[] = [];

  /** With `startRevision` 0, the watch starts after the revision at which it is created. */
  constructor(startRevision: number) {
    this.#nextRevision = startRevision;
  }

  /** The revision up to which the watch has had all its events. */
  get revision(): number {
    return Math.max(this.#nextRevision - 1, this.#idleRevision);
  }

  /** Returns the `startRevision` for the next create request, and discards the fragments of the previous stream. */
  resume(): number {
    this.#fragments = [];
    return this.#nextRevision;
  }

  /**
   * Records that the server has reported no further events up to `revision`. Older releases of etcd can report that
   * ahead of events, so it is used only after a compaction, and any event voids it.
   */
  markIdle(revision: number): void {
    this.#idleRevision = revision;
  }

  /** Advances past the revisions without events. Returns false if there are none. */
  skipIdle(): boolean {
    if (this.#idleRevision === 0 || this.#idleRevision < this.#nextRevision) return false;
    this.#nextRevision = this.#idleRevision + 1;
    return true;
  }

  /** Returns the part of a response that is new to the consumer, if any. */
  accept(response: WatchResponse): WatchResponse | undefined {
    if (response.created) return this.#onCreated(response);
    if (response.events.length > 0) this.#idleRevision = 0;
    if (response.fragment) {
      this.#fragments.push(...response.events);
      return undefined;
    }
    if (response.events.length === 0 && this.#fragments.length === 0) {
      this.#nextRevision = Math.max(this.#nextRevision, (response.header?.revision ?? 0) + 1);
      return response;
    }
    return this.#onEvents(response);
  }

  #onCreated(response: WatchResponse): WatchResponse | undefined {
    if (this.#nextRevision <= 0) this.#nextRevision = (response.header?.revision ?? 0) + 1;
    const isFirst = !this.#isCreated;
    this.#isCreated = true;
    return isFirst ? response : undefined;
  }

  #onEvents(response: WatchResponse): WatchResponse | undefined {
    const all = [...this.#fragments, ...response.events];
    this.#fragments = [];
    const events = all.filter((event) => (event.kv?.modRevision ?? 0) >= this.#nextRevision);
    const last = events.at(-1)?.kv?.modRevision;
    if (last === undefined) return undefined;
    this.#nextRevision = last + 1;
    return events.length === response.events.length ? response : { ...response, events };
  }
}
