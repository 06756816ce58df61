import type { Http2Stream } from "./stream.ts";

const PLACES_MIN = 16;
const PLACES_MAX = 1024;

/**
 * The open streams of a connection, by id. Stream ids increase, so each stream has its own slot in a small
 * array until the ids wrap around to that slot. A stream that is still open by then, such as a watch, moves
 * to an overflow map.
 *
 * A plain Map would put pressure on the garbage collector. A Map with many insertions and deletions
 * repeatedly replaces its backing table, and each old table points to the next. Once an old table has been
 * promoted, it survives until the next full GC and keeps all later tables alive, along with every stream and
 * request in them.
 */
export class OpenStreams {
  #places: (Http2Stream | undefined)[] = emptyPlaces(PLACES_MIN);
  #placed = 0;
  readonly #aside = new Map<number, Http2Stream>();

  get size(): number {
    return this.#placed + this.#aside.size;
  }

  get(id: number): Http2Stream | undefined {
    const stream = this.#places[this.#placeOf(id)];
    if (stream !== undefined && stream.id === id) return stream;
    return this.#aside.size === 0 ? undefined : this.#aside.get(id);
  }

  /** The id must not be in use. */
  add(stream: Http2Stream): void {
    const place = this.#placeOf(stream.id);
    const earlier = this.#places[place];
    if (earlier !== undefined && this.#grow()) {
      this.add(stream);
      return;
    }
    if (earlier === undefined) this.#placed += 1;
    else this.#aside.set(earlier.id, earlier);
    this.#places[place] = stream;
  }

  delete(id: number): void {
    const place = this.#placeOf(id);
    if (this.#places[place]?.id === id) {
      this.#places[place] = undefined;
      this.#placed -= 1;
    } else if (this.#aside.size > 0) {
      this.#aside.delete(id);
    }
  }

  /** Returns a copy, so that streams can be closed during iteration. */
  all(): Http2Stream[] {
    const streams = [...this.#aside.values()];
    for (const stream of this.#places) if (stream !== undefined) streams.push(stream);
    return streams;
  }

  #placeOf(id: number): number {
    return (id >>> 1) & (this.#places.length - 1);
  }

  /**
   * Doubles the array if at least half of its slots are used. Otherwise the collision is with a long-lived
   * stream, which can move to the overflow map.
   */
  #grow(): boolean {
    const { length } = this.#places;
    if (length >= PLACES_MAX || this.#placed < length / 2) return false;
    const streams = this.#places;
    this.#places = emptyPlaces(length * 2);
    for (const stream of streams) {
      if (stream !== undefined) this.#places[this.#placeOf(stream.id)] = stream;
    }
    return true;
  }
}

function emptyPlaces(count: number): (Http2Stream | undefined)[] {
  return Array.from<Http2Stream | undefined>({ length: count }).fill(undefined);
}
