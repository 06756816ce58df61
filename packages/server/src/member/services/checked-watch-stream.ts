import type { WatchCreateRequest } from "@kvorum/proto";
import type { WatchStreamInterface } from "../interfaces.ts";

/** The start key for a watcher that specifies none. */
const SMALLEST_KEY = Buffer.of(0);

/** Checks permissions when a watcher is created: `check` throws if the client may not watch the range. */
export class CheckedWatchStream implements WatchStreamInterface {
  readonly #stream: WatchStreamInterface;
  readonly #check: (request: WatchCreateRequest) => void;

  constructor(stream: WatchStreamInterface, check: (request: WatchCreateRequest) => void) {
    this.#stream = stream;
    this.#check = check;
  }

  create(request: WatchCreateRequest, onCreated: (watchId: number) => void): number {
    this.#check(request.key.length === 0 ? { ...request, key: SMALLEST_KEY } : request);
    return this.#stream.create(request, onCreated);
  }

  cancel(watchId: number): boolean {
    return this.#stream.cancel(watchId);
  }

  requestProgress(): void {
    this.#stream.requestProgress();
  }

  resume(): void {
    this.#stream.resume();
  }

  close(): void {
    this.#stream.close();
  }
}
