/**
 * Rate-limits client actions that are cheap for the client but expensive for the server. Throws when a limit
 * is exceeded.
 */
import type { Clock } from "../../env/env.ts";
import { enhanceYourCalm } from "./error-codes.ts";
import {
  GLITCHES_BURST,
  GLITCHES_PER_SECOND,
  RESETS_BURST,
  RESETS_PER_SECOND,
  SETTINGS_BURST,
  SETTINGS_PER_SECOND,
  WINDOW_UPDATES_FREE,
  WINDOW_UPDATES_PER_DATA,
  WINDOW_UPDATES_PER_STREAM,
} from "./limits.ts";
import { TokenBucket } from "./token-bucket.ts";

export class AbuseGuard {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #resets = new TokenBucket(RESETS_BURST, RESETS_PER_SECOND);
  readonly #settings = new TokenBucket(SETTINGS_BURST, SETTINGS_PER_SECOND);
  readonly #glitches = new TokenBucket(GLITCHES_BURST, GLITCHES_PER_SECOND);
  #windowUpdates = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Called when a stream is reset, either by the client or because of a client error. */
  recordReset(): void {
    if (!this.#resets.take(this.#clock.monotonicMs())) throw enhanceYourCalm("too many resets");
  }

  recordSettings(): void {
    if (!this.#settings.take(this.#clock.monotonicMs())) throw enhanceYourCalm("too many settings");
  }

  /** Called for a valid frame that has no effect. */
  recordGlitch(): void {
    if (!this.#glitches.take(this.#clock.monotonicMs())) {
      throw enhanceYourCalm("too many useless frames");
    }
  }

  /** Called for each WINDOW_UPDATE. `streams` and `dataFrames` are the totals opened and sent on this connection. */
  recordWindowUpdate(streams: number, dataFrames: number): void {
    this.#windowUpdates += 1;
    const allowed =
      WINDOW_UPDATES_FREE +
      WINDOW_UPDATES_PER_STREAM * streams +
      WINDOW_UPDATES_PER_DATA * dataFrames;
    if (this.#windowUpdates > allowed) throw enhanceYourCalm("too many window updates");
  }
}
