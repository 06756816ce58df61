/**
 * Weighted fair queueing in two levels: users get equal shares, and so do the connections of each user. The items of a
 * connection stay in order.
 *
 * Each level keeps a virtual time, the weight that a flow would have been served if it had always had items. The flow
 * whose next item would finish first in that time goes next, so a light item overtakes the heavy items of other flows.
 */
import { Heap, type HeapItem } from "./heap.ts";

/** Whose share an item counts against. Keys are compared as in a `Map`. */
export interface Share {
  readonly user: unknown;
  readonly connection: unknown;
}

/** Idle flows are remembered until there are this many. */
const IDLE_FLOWS_MAX = 4096;

abstract class Flow implements HeapItem {
  heapIndex = -1;
  /** The virtual times at which the next item starts and finishes. */
  start = -Infinity;
  finish = 0;
  /** Breaks ties in order of arrival. */
  sequence = 0;
  size = 0;
  weight = 0;
  abstract get nextWeight(): number;
}

class Level<F extends Flow> {
  readonly flows = new Map<unknown, F>();
  readonly active = new Heap<F>(
    (a, b) => a.finish < b.finish || (a.finish === b.finish && a.sequence < b.sequence),
  );
  readonly #credit: number;
  #time = 0;
  #sequence = 0;

  constructor(credit: number) {
    this.#credit = credit;
  }

  add(key: unknown, flow: F): F {
    if (this.flows.size >= 2 * this.active.size + IDLE_FLOWS_MAX) {
      for (const [other, { size }] of this.flows) if (size === 0) this.flows.delete(other);
    }
    this.flows.set(key, flow);
    return flow;
  }

  /** Accounts for an item that was added, or with negative numbers, removed. */
  update(flow: F, size: number, weight: number): void {
    if (flow.size === 0) flow.start = Math.max(flow.start, this.#time - this.#credit);
    flow.size += size;
    flow.weight += weight;
    if (flow.size === 0) return this.active.delete(flow);
    const finish = flow.start + flow.nextWeight;
    if (finish === flow.finish && flow.size > size) return;
    this.active.delete(flow);
    flow.finish = finish;
    flow.sequence = this.#sequence++;
    this.active.push(flow);
  }

  serve(flow: F, weight: number): void {
    this.charge(flow, weight);
    this.update(flow, -1, -weight);
  }

  /** Advances the flow's virtual time. Call `update` afterward. */
  charge(flow: F, weight: number): void {
    const isIdle = flow.size === 0;
    if (isIdle) flow.start = Math.max(flow.start, this.#time - this.#credit);
    this.#time += weight / (this.active.size + Number(isIdle));
    flow.start += weight;
  }

  findHeaviest(): F {
    let heaviest = this.active.peek()!;
    for (const flow of this.flows.values()) if (flow.weight > heaviest.weight) heaviest = flow;
    return heaviest;
  }
}

/** The position of an item in the queue. */
export interface Node<T> {
  readonly item: T;
  readonly weight: number;
  isQueued: boolean;
  previous: Node<T> | undefined;
  next: Node<T> | undefined;
}

class Connection<T> extends Flow {
  first: Node<T> | undefined = undefined;
  last: Node<T> | undefined = undefined;

  get nextWeight(): number {
    return this.first!.weight;
  }

  append(item: T, weight: number): Node<T> {
    const node = { item, weight, isQueued: true, previous: this.last, next: undefined };
    if (this.last === undefined) this.first = node;
    else this.last.next = node;
    this.last = node;
    return node;
  }

  unlink(node: Node<T>): void {
    const { previous, next } = node;
    node.isQueued = false;
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.last = previous;
    else next.previous = previous;
  }
}

class User<T> extends Flow {
  readonly connections: Level<Connection<T>>;

  constructor(credit: number) {
    super();
    this.connections = new Level(credit);
  }

  get nextWeight(): number {
    return this.connections.active.peek()!.nextWeight;
  }

  getConnection({ connection }: Share): Connection<T> {
    const { connections } = this;
    return connections.flows.get(connection) ?? connections.add(connection, new Connection());
  }
}

export class FairQueue<T> {
  readonly #users: Level<User<T>>;
  readonly #credit: number;
  #size = 0;
  #weight = 0;

  /** A flow that has used less than its share may be served up to `credit` of weight ahead of all the others. */
  constructor(credit: number) {
    this.#credit = credit;
    this.#users = new Level(credit);
  }

  get size(): number {
    return this.#size;
  }

  get weight(): number {
    return this.#weight;
  }

  /** Yields the items in no particular order. The queue must not change meanwhile. */
  *[Symbol.iterator](): Generator<T> {
    for (const { connections } of this.#users.flows.values()) {
      for (const { first } of connections.flows.values()) {
        for (let node = first; node !== undefined; node = node.next) yield node.item;
      }
    }
  }

  hasUser({ user }: Share): boolean {
    return (this.#users.flows.get(user)?.size ?? 0) > 0;
  }

  hasConnection({ user, connection }: Share): boolean {
    return (this.#users.flows.get(user)?.connections.flows.get(connection)?.size ?? 0) > 0;
  }

  /** `weight` is a positive integer. */
  push(share: Share, item: T, weight: number): Node<T> {
    const user = this.#getUser(share);
    const connection = user.getConnection(share);
    const node = connection.append(item, weight);
    this.#update(user, connection, 1, weight);
    return node;
  }

  /** Removes an item that was pushed for `share`. Returns false if it has already left the queue. */
  delete(share: Share, node: Node<T>): boolean {
    if (!node.isQueued) return false;
    const user = this.#getUser(share);
    this.#remove(user, user.getConnection(share), node);
    return true;
  }

  /** Counts work whose weight was not known in advance against the share's later items. */
  charge(share: Share, weight: number): void {
    const user = this.#getUser(share);
    const connection = user.getConnection(share);
    user.connections.charge(connection, weight);
    this.#users.charge(user, weight);
    this.#update(user, connection, 0, 0);
  }

  peek(): T | undefined {
    return this.#users.active.peek()?.connections.active.peek()!.first!.item;
  }

  shift(): T | undefined {
    const user = this.#users.active.peek();
    return user && this.#serve(user, user.connections.active.peek()!);
  }

  /** Removes up to `countMax` items. Users alternate as in `shift`, but each stays with one connection for `runMax` items. */
  take(countMax: number, runMax: number): T[] {
    const items: T[] = [];
    const runs = new Map<User<T>, { readonly connection: Connection<T>; left: number }>();
    while (items.length < countMax && this.#size > 0) {
      const user = this.#users.active.peek()!;
      let run = runs.get(user);
      if (run === undefined || run.left === 0 || run.connection.size === 0) {
        run = { connection: user.connections.active.peek()!, left: runMax };
        runs.set(user, run);
      }
      run.left -= 1;
      items.push(this.#serve(user, run.connection));
    }
    return items;
  }

  /**
   * Makes room for an item of `share` by removing the newest item of the heaviest connection of the heaviest user. If
   * `share` has a long queue itself, returns undefined and removes nothing.
   */
  evictFor(share: Share, weight: number): T | undefined {
    if (this.#size === 0) return undefined;
    const own = this.#users.flows.get(share.user);
    // Comparing with the averages first spares a flood's own items the search.
    const isHeavyUser = (own?.weight ?? 0) + weight > this.#weight / this.#users.active.size / 2;
    const user = isHeavyUser ? own : this.#users.findHeaviest();
    if (user === undefined || user.size === 0) return undefined;
    const { connections } = user;
    const ownWeight = (connections.flows.get(share.connection)?.weight ?? 0) + weight;
    if (isHeavyUser && ownWeight > user.weight / connections.active.size / 2) return undefined;
    const connection = connections.findHeaviest();
    return this.#remove(user, connection, connection.last!);
  }

  /** Removes and returns the oldest items of each connection for as long as they match. */
  removeWhile(matches: (item: T) => boolean): T[] {
    const removed: T[] = [];
    if (this.#size === 0) return removed;
    for (const user of this.#users.flows.values()) {
      if (user.size === 0) continue;
      for (const connection of user.connections.flows.values()) {
        while (connection.first !== undefined && matches(connection.first.item)) {
          removed.push(this.#remove(user, connection, connection.first));
        }
      }
    }
    return removed;
  }

  #getUser({ user }: Share): User<T> {
    return this.#users.flows.get(user) ?? this.#users.add(user, new User(this.#credit));
  }

  #serve(user: User<T>, connection: Connection<T>): T {
    const node = connection.first!;
    connection.unlink(node);
    this.#size -= 1;
    this.#weight -= node.weight;
    user.connections.serve(connection, node.weight);
    this.#users.serve(user, node.weight);
    return node.item;
  }

  #remove(user: User<T>, connection: Connection<T>, node: Node<T>): T {
    connection.unlink(node);
    this.#update(user, connection, -1, -node.weight);
    return node.item;
  }

  #update(user: User<T>, connection: Connection<T>, size: number, weight: number): void {
    this.#size += size;
    this.#weight += weight;
    user.connections.update(connection, size, weight);
    this.#users.update(user, size, weight);
  }
}
