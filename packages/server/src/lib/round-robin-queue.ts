/** Items with the same two keys, oldest first. */
interface Lane<T> {
  first: Node<T>;
  last: Node<T>;
  /** Items taken in the lane's current turn. */
  taken: number;
}

interface Node<T> {
  readonly item: T;
  next: Node<T> | undefined;
}

/**
 * A queue that rotates over groups, and within each group over its lanes. A group gains nothing from having more lanes
 * or items than another.
 */
export class RoundRobinQueue<T> {
  /** Maps iterate in insertion order, so reinserting an entry moves it to the back. */
  readonly #groups = new Map<string, Map<number, Lane<T>>>();
  readonly #turnItems: number;
  #size = 0;

  /** A lane keeps its group's turn for `turnItems` items. */
  constructor(turnItems = 1) {
    this.#turnItems = turnItems;
  }

  get size(): number {
    return this.#size;
  }

  push(group: string, lane: number, item: T): void {
    const node: Node<T> = { item, next: undefined };
    let lanes = this.#groups.get(group);
    if (lanes === undefined) {
      lanes = new Map();
      this.#groups.set(group, lanes);
    }
    const existing = lanes.get(lane);
    if (existing === undefined) {
      lanes.set(lane, { first: node, last: node, taken: 0 });
    } else {
      existing.last.next = node;
      existing.last = node;
    }
    this.#size++;
  }

  shift(): T | undefined {
    const [first] = this.#groups;
    if (first === undefined) return undefined;
    const [group, lanes] = first;
    const [key, lane] = lanes.entries().next().value!;
    const { item, next } = lane.first;
    lane.taken = (lane.taken + 1) % this.#turnItems;
    if (next === undefined || lane.taken === 0) lanes.delete(key);
    if (next !== undefined) {
      lane.first = next;
      lanes.set(key, lane);
    }
    this.#groups.delete(group);
    if (lanes.size > 0) this.#groups.set(group, lanes);
    this.#size--;
    return item;
  }
}
