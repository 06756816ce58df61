/** The interface to a directory or an S3 bucket that holds backups. No operation depends on conditional writes. */

export interface ObjectInfo {
  /** Relative to the store's URL, with `/` as the separator. */
  readonly name: string;
  readonly bytes: number;
}

/**
 * Every operation rejects with `ObjectStoreError`, except for errors from the caller's own iterable, which pass
 * through. None waits forever: a stalled request times out.
 */
export interface ObjectStore {
  /** The location for messages. It contains no credentials. */
  readonly url: string;
  /** Creates or replaces an object atomically. It is durable once this resolves. */
  put(name: string, data: Uint8Array): Promise<void>;
  /**
   * Like `put`, in bounded memory. A chunk is valid only until the next one is requested. If the iterable throws, the
   * object is not created. `expectedBytes` is an estimate that selects the part size.
   */
  putStream(name: string, chunks: AsyncIterable<Uint8Array>, expectedBytes: number): Promise<void>;
  /**
   * Streams an object from byte `start`, which must lie within it. The caller owns the chunks. `chunkBytes` permits
   * larger chunks than usual, which take fewer event-loop iterations.
   */
  get(name: string, start?: number, chunkBytes?: number): AsyncIterable<Uint8Array>;
  /**
   * Returns all complete objects below a directory, at any depth, sorted by name. `directory` is empty or ends with
   * `/`. A directory that does not exist has no objects. With `startAfter`, an object name that need not exist, only
   * greater names are returned.
   */
  list(directory: string, startAfter?: string): Promise<ObjectInfo[]>;
  /** Returns the sorted names of the immediate subdirectories, without the parent and the trailing `/`. */
  listDirectories(directory: string): Promise<string[]>;
  /** Deletes objects. Missing ones are ignored. */
  delete(names: readonly string[]): Promise<void>;
  /** Removes the remains of interrupted uploads below a directory, if they started before `beforeMs` (wall clock). */
  removeAbandonedUploads(directory: string, beforeMs: number): Promise<void>;
  /** Returns the object's path if it is a local file. */
  localPath?(name: string): string;
  /** Aborts running operations and rejects later ones. */
  close(): void;
}

/**
 * `not-found` means that the object is missing. `denied` and `misconfigured` (such as a missing bucket) need an
 * operator. `unavailable` may pass.
 */
export type ObjectStoreErrorKind = "not-found" | "denied" | "misconfigured" | "unavailable";

/** The message is one line that names the location, the cause and the remedy. It contains no credentials. */
export class ObjectStoreError extends Error {
  override readonly name = "ObjectStoreError";
  readonly kind: ObjectStoreErrorKind;

  constructor(kind: ObjectStoreErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

export function isNotFound(error: unknown): boolean {
  return error instanceof ObjectStoreError && error.kind === "not-found";
}

/** Reads a small object in full. */
export async function readObject(
  store: Pick<ObjectStore, "get">,
  name: string,
  expectedBytes?: number,
): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(store.get(name, 0, expectedBytes)));
}
