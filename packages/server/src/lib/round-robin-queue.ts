/** Items with the same two keys, oldest first. */
interface Lane<T> {
  first: Node<T>;
  last: Node<T>;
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
  #size = 0;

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
      lanes.set(lane, { first: node, last: node });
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
    lanes.delete(key);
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
