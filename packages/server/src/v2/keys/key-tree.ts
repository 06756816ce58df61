/** The etcd v2 tree on top of the v3 keyspace, for one caller. Every change is one transaction. */
import type { Clock } from "../../env/env.ts";
import { type ReadMemory, whenAdmitted } from "../../lib/read-memory.ts";
import type { MemberPort } from "../../member/ports.ts";
import { TreeError } from "../tree-error.ts";
import type { DeleteOptions, GetOptions, SetOptions, Tree, TreeNode, TreeResult } from "../tree.ts";
import {
  type Change,
  directoryNode,
  fileNode,
  type SetContext,
  type TreeContext,
} from "./change.ts";
import { commit, type WritePort } from "./commit.ts";
import { createInOrder } from "./create-in-order.ts";
import { deleteNode } from "./delete-node.ts";
import { type LeasePort, Lifetimes } from "./lifetimes.ts";
import { listDirectory } from "./listing.ts";
import { isConflict, isOutcomeUnknown, toTreeError } from "./member-errors.ts";
import { notFoundError, parentsOf } from "./parents.ts";
import { toPath } from "./paths.ts";
import { RequestLease } from "./request-lease.ts";
import { SequenceNumbers } from "./sequence-numbers.ts";
import { setNode } from "./set-node.ts";
import { Snapshot, type SnapshotOptions } from "./snapshot.ts";
import { isMarkerOf, lookUpNode } from "./stored-node.ts";

export type KeyPort = Pick<MemberPort, "range"> & WritePort & LeasePort;
export type KeyClock = Pick<Clock, "wallMs" | "defer" | "setTimer">;

/** Every failed attempt means that another writer made progress, so this limit is rarely reached. */
const ATTEMPTS_MAX = 1000;

export class KeyTree implements Tree {
  readonly #member: KeyPort;
  readonly #clock: KeyClock;
  readonly #lifetimes: Lifetimes;
  readonly #numbers: SequenceNumbers;

  /** `numbers` must be shared by all trees of a member. */
  constructor(member: KeyPort, clock: KeyClock, numbers: SequenceNumbers = new SequenceNumbers()) {
    this.#member = member;
    this.#clock = clock;
    this.#numbers = numbers;
    this.#lifetimes = new Lifetimes(member, clock);
  }

  get(path: string, options: GetOptions, memory?: ReadMemory): Promise<TreeResult> {
    const isLocal = !options.quorum;
    const lifetimes = new Lifetimes(this.#member, this.#clock, isLocal);
    const read = async (): Promise<TreeResult> => {
      const snapshot = this.#snapshot({ isLocal, memory });
      const node = await getNode(toPath(path), options, { snapshot, lifetimes });
      return { action: "get", node, index: snapshot.revision };
    };
    return this.#retry(new RequestLease(lifetimes), async () => whenAdmitted(read));
  }

  set(path: string, options: SetOptions): Promise<TreeResult> {
    return this.#change((request) => setNode(toPath(path), options, request), options.ttl);
  }

  createInOrder(
    path: string,
    options: Pick<SetOptions, "value" | "dir" | "ttl">,
  ): Promise<TreeResult> {
    const directory = toPath(path);
    const numbers = this.#numbers;
    const create = (request: SetContext): Promise<Change> =>
      createInOrder(directory, options, request, numbers);
    return numbers.withDirectory(directory, () => this.#change(create, options.ttl));
  }

  delete(path: string, options: DeleteOptions): Promise<TreeResult> {
    return this.#change((request) => deleteNode(toPath(path), options, request));
  }

  #snapshot(options?: Pick<SnapshotOptions, "isLocal" | "memory">): Snapshot {
    return new Snapshot({ member: this.#member, clock: this.#clock, ...options });
  }

  #change(plan: (request: SetContext) => Promise<Change>, ttl?: number): Promise<TreeResult> {
    const lifetimes = this.#lifetimes;
    const lease = new RequestLease(lifetimes, ttl);
    return this.#retry(lease, async () => {
      const change = await plan({ snapshot: this.#snapshot(), lifetimes, lease });
      const result = await commit(this.#member, change);
      if (result === undefined) return undefined;
      await lease.written();
      // The client need not wait for this, and a leaked lease expires on its own.
      lifetimes.revokeIfUnused(change.previousLease ?? 0n).catch(() => undefined);
      return result;
    });
  }

  /** Retries until an attempt returns a result. */
  async #retry(
    lease: RequestLease,
    attempt: () => Promise<TreeResult | undefined>,
  ): Promise<TreeResult> {
    for (let left = ATTEMPTS_MAX; left > 0; left--) {
      try {
        const result = await attempt();
        if (result !== undefined) return result;
      } catch (error) {
        if (!isOutcomeUnknown(error)) await lease.drop();
        if (!isConflict(error)) throw toTreeError(error);
      }
    }
    await lease.drop();
    throw new TreeError(300, "too many conflicting concurrent writes");
  }
}

/** Reads a file, or a directory with its children. */
async function getNode(
  path: string,
  { recursive }: Pick<GetOptions, "recursive">,
  request: TreeContext,
): Promise<TreeNode> {
  const { snapshot, lifetimes } = request;
  if (path === "") {
    const nodes = await listDirectory(path, recursive, 0n, request);
    return nodes.length === 0 ? { dir: true } : { dir: true, nodes };
  }
  const node = await lookUpNode(snapshot, path);
  if (node.kind === "missing") throw await notFoundError(snapshot, path);
  const { kv } = node;
  const isMarked = node.kind === "file" || isMarkerOf(path, kv);
  // Every node under a directory with a TTL has a lease, so a node without one needs no parent lookup.
  const parent = isMarked && kv.lease === 0n ? 0n : (await parentsOf(snapshot, path)).lease;
  const lease = isMarked ? kv.lease : parent;
  const lifetime = await lifetimes.reported(lease, parent);
  if (node.kind === "file") return fileNode(path, kv.value, kv, lifetime);
  const nodes = await listDirectory(path, recursive, lease, request);
  return directoryNode(path, kv, lifetime, nodes);
}
