/** Peeks at the start of a stream that can be read only once. */
export interface Peeked<T> {
  readonly head: readonly T[];
  /** True if `head` is the whole stream. */
  readonly isComplete: boolean;
  /** The entire stream, including `head`. */
  readonly stream: AsyncGenerator<T>;
}

/** Reads until `length` bytes or characters have arrived, or the stream ends. */
export async function peek<T extends { readonly length: number }>(
  chunks: AsyncGenerator<T>,
  length: number,
): Promise<Peeked<T>> {
  const head: T[] = [];
  let isComplete = false;
  for (let size = 0; size < length && !isComplete;) {
    const next = await chunks.next();
    if (next.done === true) isComplete = true;
    else {
      head.push(next.value);
      size += next.value.length;
    }
  }
  async function* stream(): AsyncGenerator<T> {
    try {
      yield* head;
      yield* chunks;
    } finally {
      await chunks.return(undefined);
    }
  }
  return { head, isComplete, stream: stream() };
}
