import { isBytes } from "@kvorum/proto";

/** Memory that must not be reused until the bytes borrowed from it have been sent. */
export interface BorrowedMemory {
  readonly retainedBytes: number;
  release(): void;
}

/** A message too large for one buffer. Its bytes are produced as it is sent. */
export interface LongMessage {
  readonly length: number;
  /** The memory that the message retains until its last byte is consumed. */
  readonly retainedBytes: number;
  /** Writes the next `end - start` bytes to `target[start, end)`. Each byte can be consumed only once. */
  take(target: Buffer, start: number, end: number): void;
  /**
   * Returns a message with the same bytes, whose consumption releases nothing. Call it once the stream's earlier messages
   * are consumed, and finish with the result before consuming any of this message.
   */
  preview(): LongMessage;
  /**
   * Present if the bytes are read from the store as they are sent, which only a stream's messages may be. Call it before
   * `take`, once the stream's earlier messages are consumed. Returns a promise unless the next `count` bytes, or all that
   * remain, can be taken now. If that rejects, the message cannot be completed and its stream must be reset.
   */
  readonly load?: (count: number) => Promise<void> | undefined;
  /**
   * Consumes up to `count` of the next bytes and returns them without copying. Returns undefined if they must
   * be copied with `take`.
   */
  readonly borrow?: (count: number) => Buffer | undefined;
  /**
   * The memory behind the borrowed bytes, available once the last byte is consumed. Release it after they
   * have been sent. Undefined if the bytes are immutable.
   */
  readonly borrowedMemory?: BorrowedMemory | undefined;
}

export type LazyMessage = LongMessage & Required<Pick<LongMessage, "load">>;

export function isLazy(message: Uint8Array | LongMessage | undefined): message is LazyMessage {
  return !isBytes(message) && message?.load !== undefined;
}

export function getRetainedBytes(message: Uint8Array | LongMessage): number {
  return isBytes(message) ? message.length : message.retainedBytes;
}

export function getPreview(message: Uint8Array | LongMessage): Uint8Array | LongMessage {
  return isBytes(message) ? message : message.preview();
}

/** Returns the whole message as one buffer. None of it may have been consumed yet. */
export function toBytes(message: Uint8Array | LongMessage): Uint8Array {
  if (isBytes(message)) return message;
  const bytes = Buffer.allocUnsafe(message.length);
  message.take(bytes, 0, bytes.length);
  return bytes;
}

/** Wraps a message as the only field of an outer message that starts with `head`. */
export class WrappedMessage implements LongMessage {
  readonly length: number;
  readonly #inner: LongMessage;
  #head: Uint8Array;

  constructor(head: Uint8Array, inner: LongMessage) {
    this.length = head.length + inner.length;
    this.#head = head;
    this.#inner = inner;
  }

  get retainedBytes(): number {
    return this.#inner.retainedBytes;
  }

  get borrowedMemory(): BorrowedMemory | undefined {
    return this.#inner.borrowedMemory;
  }

  preview(): LongMessage {
    return new WrappedMessage(this.#head, this.#inner.preview());
  }

  borrow(count: number): Buffer | undefined {
    return this.#head.length > 0 ? undefined : this.#inner.borrow?.(count);
  }

  take(target: Buffer, start: number, end: number): void {
    const head = this.#head.subarray(0, end - start);
    if (head.length > 0) {
      target.set(head, start);
      this.#head = this.#head.subarray(head.length);
    }
    if (start + head.length < end) this.#inner.take(target, start + head.length, end);
  }
}

/** Emits its parts one after another. It copies them, so each part can release its memory as soon as it ends. */
export class ConcatenatedMessage implements LongMessage {
  readonly length: number = 0;
  readonly retainedBytes: number = 0;
  readonly #parts: readonly (Uint8Array | LongMessage)[];
  #next = 0;
  /** Bytes of the next part that have been emitted. */
  #offset = 0;

  constructor(parts: readonly (Uint8Array | LongMessage)[]) {
    this.#parts = parts;
    for (const part of parts) {
      this.length += part.length;
      this.retainedBytes += getRetainedBytes(part);
    }
  }

  preview(): LongMessage {
    return new ConcatenatedMessage(this.#parts.map(getPreview));
  }

  take(target: Buffer, start: number, end: number): void {
    for (let at = start; at < end;) {
      const part = this.#parts[this.#next]!;
      const count = Math.min(end - at, part.length - this.#offset);
      if (isBytes(part)) {
        target.set(part.subarray(this.#offset, this.#offset + count), at);
      } else {
        part.take(target, at, at + count);
      }
      at += count;
      this.#offset += count;
      if (this.#offset === part.length) {
        this.#next++;
        this.#offset = 0;
      }
    }
  }
}

/** A response that is sent without encoding it at once. Call `encode` at most once, because it consumes the contents. */
interface Encodable {
  readonly encode: () => LongMessage;
}

export function isEncodable<T extends object>(response: T): response is T & Encodable {
  return "encode" in response;
}

/** A response whose last field is a long list, which has been encoded in advance. */
export interface WithEncodedList {
  readonly encodedList?: readonly Uint8Array[];
}
