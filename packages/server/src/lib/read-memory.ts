/**
 * How a read obtains memory for its result. The size is unknown in advance, so the read starts at once and
 * reserves as it learns more. If the memory is not available, it discards its work and runs again when it is
 * admitted. A queued read therefore holds no memory and pins no revision, and reads cannot deadlock.
 */
import type { Later } from "./reply.ts";

export interface ReadMemory {
  /** The most memory that one read may take. */
  readonly readBytesMax: number;
  /**
   * Reserves `bytes` in total for the next response. Throws `ReadQueued`, or the status of a canceled call.
   * `certainBytes` is the part that is measured rather than estimated; above `readBytesMax` the read is refused.
   */
  reserve(bytes: number, certainBytes?: number): void;
}

/** Interrupts a read that has to wait for memory. */
export class ReadQueued extends Error {
  override readonly name = "ReadQueued";
  /** Resolves when the read is admitted; rejects if its call ends first. */
  readonly admitted: Promise<void>;

  constructor(admitted: Promise<void>) {
    super("the read waits for memory");
    this.admitted = admitted;
  }
}

/** Runs `read`, and again after each `ReadQueued`. It must have no effect before its last `reserve`. */
export function whenAdmitted<T>(read: () => Later<T>): Later<T>;
export function whenAdmitted<T>(read: () => T | Later<T>): T | Later<T>;
export function whenAdmitted<T>(read: () => T | Later<T>): T | Later<T> {
  try {
    const result = read();
    return result instanceof Promise ? result.catch((error) => retry(error, read)) : result;
  } catch (error) {
    return retry(error, read);
  }
}

function retry<T>(error: unknown, read: () => T | Later<T>): Promise<T> {
  if (!(error instanceof ReadQueued)) throw error;
  return error.admitted.then(() => whenAdmitted(read));
}
