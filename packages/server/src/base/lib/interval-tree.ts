/**
 * A map from half-open string intervals to values, queried by a point. An undefined end means no upper bound.
 * Each interval has one value; a second `set` replaces it.
 *
 * It is a treap ordered by (start, end). Each node stores the maximum end in its subtree, so a search skips
 * subtrees that end before the point, and costs O(log n) per interval found.
 */

interface Node<V> {
  readonly start: string;
  readonly end: string | undefined;
  readonly priority: number;
  value: V;
  /** The maximum end in this node's subtree. */
  endMax: string | undefined;
  left: Node<V> | undefined;
  right: Node<V> | undefined;
}

export class IntervalTree<V> {
  /** The priority of the newest node. */
  #priority = 1;
  #root: Node<V> | undefined = undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(start: string, end: string | undefined): V | undefined {
    let node = this.#root;
    while (node !== undefined) {
      const order = compareTo(node, start, end);
      if (order === 0) return node.value;
      node = order < 0 ? node.left : node.right;
    }
    return undefined;
  }

  set(start: string, end: string | undefined, value: V): void {
    this.#root = this.#set(this.#root, start, end, value);
  }

  /** Returns true if the interval existed. */
  delete(start: string, end: string | undefined): boolean {
    const before = this.#size;
    this.#root = this.#delete(this.#root, start, end);
    return this.#size < before;
  }

  /** Visits the values of all intervals that contain `point`, in order of start. */
  stab(point: string, visit: (value: V) => void): void {
    stabNode(this.#root, point, visit);
  }

  #set(node: Node<V> | undefined, start: string, end: string | undefined, value: V): Node<V> {
    if (node === undefined) {
      this.#size++;
      const priority = xorshift32(this.#priority);
      this.#priority = priority;
      return { start, end, priority, value, endMax: end, left: undefined, right: undefined };
    }
    const order = compareTo(node, start, end);
    if (order === 0) {
      node.value = value;
      return node;
    }
    if (order < 0) {
      node.left = this.#set(node.left, start, end, value);
      return node.left.priority < node.priority ? rotateRight(node, node.left) : updateEndMax(node);
    }
    node.right = this.#set(node.right, start, end, value);
    return node.right.priority < node.priority ? rotateLeft(node, node.right) : updateEndMax(node);
  }

  #delete(node: Node<V> | undefined, start: string, end: string | undefined): Node<V> | undefined {
    if (node === undefined) return undefined;
    const order = compareTo(node, start, end);
    if (order === 0) {
      this.#size--;
      return merge(node.left, node.right);
    }
    if (order < 0) {
      node.left = this.#delete(node.left, start, end);
    } else {
      node.right = this.#delete(node.right, start, end);
    }
    return updateEndMax(node);
  }
}

function stabNode<V>(node: Node<V> | undefined, point: string, visit: (value: V) => void): void {
  if (node === undefined || !isBelowEnd(point, node.endMax)) return;
  stabNode(node.left, point, visit);
  if (node.start <= point) {
    if (isBelowEnd(point, node.end)) visit(node.value);
    stabNode(node.right, point, visit);
  }
}

function isBelowEnd(point: string, end: string | undefined): boolean {
  return end === undefined || point < end;
}

/** Negative if (start, end) sorts before the node, positive if after it. */
function compareTo<V>(node: Node<V>, start: string, end: string | undefined): number {
  if (start !== node.start) return start < node.start ? -1 : 1;
  if (end === node.end) return 0;
  return isEndBefore(end, node.end) ? -1 : 1;
}

function isEndBefore(a: string | undefined, b: string | undefined): boolean {
  return a !== undefined && (b === undefined || a < b);
}

function updateEndMax<V>(node: Node<V>): Node<V> {
  let endMax = node.end;
  if (node.left !== undefined && isEndBefore(endMax, node.left.endMax)) endMax = node.left.endMax;
  if (node.right !== undefined && isEndBefore(endMax, node.right.endMax)) {
    endMax = node.right.endMax;
  }
  node.endMax = endMax;
  return node;
}

function rotateRight<V>(node: Node<V>, left: Node<V>): Node<V> {
  node.left = left.right;
  left.right = updateEndMax(node);
  return updateEndMax(left);
}

function rotateLeft<V>(node: Node<V>, right: Node<V>): Node<V> {
  node.right = right.left;
  right.left = updateEndMax(node);
  return updateEndMax(right);
}

/** Every interval in `left` must sort before every interval in `right`. */
function merge<V>(left: Node<V> | undefined, right: Node<V> | undefined): Node<V> | undefined {
  if (left === undefined || right === undefined) return left ?? right;
  if (left.priority < right.priority) {
    left.right = merge(left.right, right);
    return updateEndMax(left);
  }
  right.left = merge(left, right.left);
  return updateEndMax(right);
}

/** Priorities only need to be independent of the intervals, so a fixed sequence will do. */
function xorshift32(previous: number): number {
  let bits = previous ^ (previous << 13);
  bits ^= bits >>> 17;
  return bits ^ (bits << 5);
}
