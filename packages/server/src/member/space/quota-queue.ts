/** The writes that exceed the quota, and wait for an early compaction before they are proposed. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { toError } from "../../base/lib/error-code.ts";
import { checkCounter, sumOf } from "../../base/lib/invariants.ts";

const BYTES_MAX = 256 * 1024 * 1024;
const WRITES_MAX = 16_384;
const WAIT_MS_MAX = 30_000;

interface QueuedWrite {
  readonly bytes: number;
  readonly sinceMs: number;
  readonly admitted: PromiseWithResolvers<void>;
}

export class QuotaQueue {
  #writes: QueuedWrite[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#writes.length === 0;
  }

  add(bytes: number, sinceMs: number): Promise<void> {
    if (this.#writes.length >= WRITES_MAX || this.#bytes + bytes > BYTES_MAX) {
      throw EtcdError.from(EtcdErrors.tooManyRequests);
    }
    const admitted = Promise.withResolvers<void>();
    this.#writes.push({ bytes, sinceMs, admitted });
    this.#bytes += bytes;
    return admitted.promise;
  }

  /** `admit` returns false to keep a write waiting, and throws to reject it. */
  release(nowMs: number, admit: (bytes: number) => boolean): void {
    if (this.isEmpty) return;
    this.#writes = this.#writes.filter(({ bytes, sinceMs, admitted }) => {
      try {
        if (admit(bytes)) admitted.resolve();
        else if (nowMs - sinceMs < WAIT_MS_MAX) return true;
        else admitted.reject(EtcdError.from(EtcdErrors.tooManyRequests));
      } catch (error) {
        admitted.reject(toError(error));
      }
      this.#bytes -= bytes;
      return false;
    });
  }

  checkInvariants(): void {
    checkCounter(
      "QuotaQueue.bytes",
      this.#bytes,
      sumOf(this.#writes, ({ bytes }) => bytes),
    );
  }

  rejectAll(error: Error): void {
    for (const { admitted } of this.#writes.splice(0)) admitted.reject(error);
    this.#bytes = 0;
  }
}
