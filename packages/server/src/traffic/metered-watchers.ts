/** Tracks the watchers of one stream, so that they can be listed and their events count toward their keys. */
import type { WatchResponse } from "@kvorum/proto";
import type { WatcherMeter } from "../member/interfaces.ts";
import { detachRange, NO_RANGES, type RequestRange } from "./request-ranges.ts";
import type { TrackedConnection, WatcherSet } from "./tracked-connection.ts";

interface StreamMeter {
  readonly connection: TrackedConnection;
  readonly user: string;
  ranges: readonly RequestRange[];
}

export class MeteredWatchers implements WatcherSet, WatcherMeter {
  readonly watchers: Map<number, { readonly ranges: readonly RequestRange[] }> = new Map();
  readonly #meter: StreamMeter;

  constructor(meter: StreamMeter) {
    this.#meter = meter;
    meter.connection.watchStreams.add(this);
  }

  get user(): string {
    return this.#meter.user;
  }

  add(watchId: number, range: RequestRange): void {
    this.watchers.set(watchId, { ranges: [detachRange(range)] });
  }

  remove(watchId: number): void {
    this.watchers.delete(watchId);
  }

  sending({ watchId, canceled }: WatchResponse): void {
    this.#meter.ranges = this.watchers.get(watchId)?.ranges ?? NO_RANGES;
    if (canceled) this.watchers.delete(watchId);
  }

  close(): void {
    this.#meter.connection.watchStreams.delete(this);
  }
}
