import { isPromise } from "@kvorum/proto";
import { assert } from "../../../base/lib/assert.ts";
import type { LazyMessage } from "../../../base/lib/long-message.ts";
import type { LargeRevision } from "./large-revision.ts";

/**
 * One watcher's position in a large revision. It copies the few bytes that its transport asks for and retains no
 * chunk, so a client that stops reading holds almost no memory.
 */
export class RevisionReader {
  readonly #revision: LargeRevision;
  readonly #onClose: () => void;
  /** Set if this reader only looks ahead of another one, which keeps the chunks for both. */
  readonly #owner: RevisionReader | undefined;
  #next = 0;
  #offset = 0;
  #loaded: Buffer = Buffer.alloc(0);
  #loadedBytes = 0;
  #isClosed = false;

  constructor(revision: LargeRevision, onClose: () => void, owner?: RevisionReader) {
    this.#revision = revision;
    this.#onClose = onClose;
    this.#owner = owner;
    if (owner === undefined) revision.retain();
  }

  needsHistoryBelow(revision: number): boolean {
    return this.#revision.needsHistoryBelow(revision);
  }

  /** Returns a message of `head` and the next `bytes` of events. The messages must be consumed in order. */
  createMessage(head: Uint8Array, bytes: number): LazyMessage {
    const revision = this.#revision;
    let unsentHead = head;
    return {
      length: head.length + bytes,
      retainedBytes: head.length + Math.ceil((revision.retainedBytes * bytes) / revision.bytes),
      load: (count) => this.#load(count),
      preview: () => this.#lookAhead().createMessage(head, bytes),
      take: (target, start, end) => {
        const part = unsentHead.subarray(0, end - start);
        target.set(part, start);
        unsentHead = unsentHead.subarray(part.length);
        this.#take(target, start + part.length, end);
      },
    };
  }

  /** Bytes that are already loaded can still be taken. Idempotent. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#revision.release(this.#next);
    this.#onClose();
  }

  #lookAhead(): RevisionReader {
    const reader = new RevisionReader(this.#revision, this.#onClose, this);
    reader.#next = this.#next;
    reader.#offset = this.#offset;
    reader.#loaded = Buffer.from(this.#loaded);
    reader.#loadedBytes = this.#loadedBytes;
    return reader;
  }

  #load(count: number): Promise<void> | undefined {
    const { chunks } = this.#revision;
    const owner = this.#owner ?? this;
    while (this.#loadedBytes < count && this.#next < chunks.length) {
      if (owner.#isClosed) return Promise.reject(new Error("the watch stream is closed"));
      const encoded = this.#revision.get(chunks[this.#next]!);
      if (isPromise(encoded)) {
        return encoded.then((bytes) => {
          if (!owner.#isClosed) this.#copy(bytes, count);
          return this.#load(count);
        });
      }
      this.#copy(encoded, count);
    }
    return undefined;
  }

  #copy(encoded: Uint8Array, count: number): void {
    const { chunks } = this.#revision;
    if (this.#loaded.length < count) this.#loaded = Buffer.concat([this.#loaded], count);
    const part = encoded.subarray(this.#offset, this.#offset + count - this.#loadedBytes);
    this.#loaded.set(part, this.#loadedBytes);
    this.#loadedBytes += part.length;
    this.#offset += part.length;
    if (this.#offset < encoded.length) return;
    this.#offset = 0;
    const chunk = chunks[this.#next++]!;
    if (this.#owner !== undefined) return;
    this.#revision.pass(chunk);
    if (this.#next === chunks.length) this.close();
  }

  #take(target: Buffer, start: number, end: number): void {
    const count = end - start;
    assert(count <= this.#loadedBytes, "events are taken before they are loaded");
    this.#loaded.copy(target, start, 0, count);
    this.#loaded.copyWithin(0, count, this.#loadedBytes);
    this.#loadedBytes -= count;
  }
}
