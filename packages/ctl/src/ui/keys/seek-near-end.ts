/**
 * Finds a place near the end of a range without reading what is before it. Servers read only forwards, but they can
 * count, so the place is found byte by byte, by counting what follows.
 */
import { startsWith } from "../../input/key-range.ts";

/** The number of keys that should follow the place. */
const [FEWEST, MOST] = [100, 2000];

/** Answers about the range. */
export interface RangeQuestions {
  /** Counts the keys that are not before `from`. */
  readonly count: (from: Uint8Array) => Promise<number>;
  /** The first key after `name`. */
  readonly next: (name: Uint8Array) => Promise<Uint8Array | undefined>;
}

/** All keys of the range begin with `prefix`, and there are many. */
export async function nearEnd(
  prefix: Uint8Array,
  { count, next }: RangeQuestions,
): Promise<Uint8Array> {
  let place = Buffer.from(prefix);
  let known = await next(place);
  while (known !== undefined && startsWith(known, place)) {
    const own: number = known[place.length] ?? 0;
    let [low, high, following] = [own, 256, Infinity];
    // Most keys have many bytes in common, so this is usually the only question about a byte.
    let tried = own + 1;
    while (high - low > 1) {
      const found = await count(Buffer.concat([place, Buffer.of(tried)]));
      if (found < FEWEST) high = tried;
      else [low, following] = [tried, found];
      tried = (low + high) >> 1;
    }
    place = Buffer.concat([place, Buffer.of(low)]);
    if (following <= MOST) break;
    // A name may also be the beginning of all that follow.
    if (low !== own || known.length === place.length) known = await next(place);
  }
  return place;
}
