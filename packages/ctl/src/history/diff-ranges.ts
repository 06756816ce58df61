/** Compares two states of a key range page by page, so that memory use is independent of their size. */
import type { KeyValue } from "@kvorum/proto";
import type { Page } from "../keyspace/pages.ts";

/** A key's version in each state. A version is undefined if the key does not exist in that state. */
export interface Difference {
  readonly key: Uint8Array;
  readonly before: KeyValue | undefined;
  readonly after: KeyValue | undefined;
}

type KeyValueEquals = (a: KeyValue, b: KeyValue) => boolean;

export const hasSameValue: KeyValueEquals = (a, b) => Buffer.compare(a.value, b.value) === 0;

export async function* flattenPages(
  pages: AsyncIterable<Page>,
): AsyncGenerator<KeyValue, void, void> {
  for await (const { kvs } of pages) yield* kvs;
}

/** Yields the keys whose versions differ, in key order. Both inputs must be sorted by key. */
export async function* diffRanges(
  before: AsyncIterable<Page>,
  after: AsyncIterable<Page>,
  equals: KeyValueEquals = hasSameValue,
): AsyncGenerator<Difference, void, void> {
  await using left = flattenPages(before);
  await using right = flattenPages(after);
  let [a, b] = await Promise.all([left.next(), right.next()]);
  while (a.done !== true || b.done !== true) {
    const order =
      a.done === true ? 1 : b.done === true ? -1 : Buffer.compare(a.value.key, b.value.key);
    const oldKv = order <= 0 ? (a.value as KeyValue) : undefined;
    const newKv = order >= 0 ? (b.value as KeyValue) : undefined;
    if (oldKv === undefined || newKv === undefined || !equals(oldKv, newKv)) {
      yield { key: (oldKv ?? newKv)!.key, before: oldKv, after: newKv };
    }
    if (order <= 0) a = await left.next();
    if (order >= 0) b = await right.next();
  }
}
