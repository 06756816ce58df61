/** The etcd v2 tree on top of the v3 keyspace, for one caller. Every change is one transaction. */
import type { Clock } from "../../../base/env/env.ts";
import { type ReadMemory, runWithAdmission } from "../../../base/memory/read-memory.ts";
import type { Slicer } from "../../../base/lib/steps.ts";
import { UNSLICED } from "../../../base/lib/sliced-text.ts";
import type { MemberInterface } from "../../../member/interfaces.ts";
import { TreeError } from "../tree-error.ts";
import type { DeleteOptions, GetOptions, SetOptions, Tree, TreeNode, TreeResult } from "../tree.ts";
import {
  type Change,
  commit,
  directoryNode,
  fileNode,
  type SetContext,
  type TreeContext,
  type WriteBackend,
} from "./change.ts";
import { createInOrder, SequenceNumbers } from "./create-in-order.ts";
import { deleteNode } from "./delete-node.ts";
import { type LeaseBackend, NodeTtls } from "./node-ttls.ts";
import { listDirectory } from "./listing.ts";
import { isConflict, mayBeApplied, toTreeError } from "./member-errors.ts";
import { notFoundError, resolveParents } from "./parents.ts";
import { toPath } from "./paths.ts";
import { RequestLease } from "./request-lease.ts";
import { setNode } from "./set-node.ts";
import { Snapshot, type SnapshotOptions } from "./snapshot.ts";
import { isMarkerOf, lookUpNode } from "./stored-node.ts";

export type KvBackend = Pick<MemberInterface, "range"> & WriteBackend & LeaseBackend;
export type TreeClock = Pick<Clock, "wallMs" | "setTimer">;

/** Every failed attempt means that another writer made progress, so this limit is rarely reached. */
const ATTEMPTS_MAX = 1000;

export class KeyTree implements Tree {
  readonly #member: KvBackend;
  readonly #clock: TreeClock;
  readonly #ttls: NodeTtls;
  readonly #numbers: SequenceNumbers;
  readonly #slicer: Slicer;

  /** `numbers` must be shared by all trees of a member. */
  constructor(
    member: KvBackend,
    clock: TreeClock,
    numbers: SequenceNumbers = new SequenceNumbers(),
    slicer: Slicer = UNSLICED,
  ) {
    this.#slicer = slicer;
    this.#member = member;
    this.#clock = clock;
    this.#numbers = numbers;
    this.#ttls = new NodeTtls(member, clock, slicer);
  }

  get(path: string, options: GetOptions, memory?: ReadMemory): Promise<TreeResult> {
    const isLocal = !options.quorum;
    const ttls = new NodeTtls(this.#member, this.#clock, this.#slicer, isLocal);
    const read = async (): Promise<TreeResult> => {
      const snapshot = this.#snapshot({ isLocal, memory });
      const node = await getNode(toPath(path), options, { snapshot, ttls });
      return { action: "get", node, index: snapshot.revision };
    };
    return this.#retry(new RequestLease(ttls), async () => runWithAdmission(read));
  }

  set(path: string, options: SetOptions): Promise<TreeResult> {
    return this.#change((context) => setNode(toPath(path), options, context), options.ttl);
  }

  createInOrder(
    path: string,
    options: Pick<SetOptions, "value" | "dir" | "ttl">,
  ): Promise<TreeResult> {
    const directory = toPath(path);
    const numbers = this.#numbers;
    const create = (context: SetContext): Promise<Change> =>
      createInOrder(directory, options, context, numbers);
    return numbers.withDirectory(directory, () => this.#change(create, options.ttl));
  }

  delete(path: string, options: DeleteOptions): Promise<TreeResult> {
    return this.#change((context) => deleteNode(toPath(path), options, context));
  }

  #snapshot(options?: Pick<SnapshotOptions, "isLocal" | "memory">): Snapshot {
    return new Snapshot({ member: this.#member, slicer: this.#slicer, ...options });
  }

  #change(plan: (context: SetContext) => Promise<Change>, ttl?: number): Promise<TreeResult> {
    const ttls = this.#ttls;
    const lease = new RequestLease(ttls, ttl);
    return this.#retry(lease, async () => {
      const change = await plan({ snapshot: this.#snapshot(), ttls, lease });
      const result = await commit(this.#member, change);
      if (result === undefined) return undefined;
      await lease.onWritten();
      // The client need not wait for this, and a leaked lease expires on its own.
      ttls.revokeIfUnused(change.previousLease ?? 0n).catch(() => undefined);
      return result;
    });
  }

  /** Retries until an attempt returns a result. */
  async #retry(
    lease: RequestLease,
    attempt: () => Promise<TreeResult | undefined>,
  ): Promise<TreeResult> {
    for (let attemptsLeft = ATTEMPTS_MAX; attemptsLeft > 0; attemptsLeft--) {
      try {
        const result = await attempt();
        if (result !== undefined) return result;
      } catch (error) {
        if (!mayBeApplied(error)) await lease.release();
        if (!isConflict(error)) throw toTreeError(error);
      }
    }
    await lease.release();
    throw new TreeError("raftInternal", "too many conflicting concurrent writes");
  }
}

/** Reads a file, or a directory with its children. */
async function getNode(
  path: string,
  { recursive }: Pick<GetOptions, "recursive">,
  context: TreeContext,
): Promise<TreeNode> {
  const { snapshot, ttls } = context;
  if (path === "") {
    const nodes = await listDirectory(path, recursive, 0n, context);
    return nodes.length === 0 ? { dir: true } : { dir: true, nodes };
  }
  const node = await lookUpNode(snapshot, path);
  if (node.kind === "missing") throw await notFoundError(snapshot, path);
  const { kv } = node;
  const hasOwnKey = node.kind === "file" || isMarkerOf(path, kv);
  // Every node under a directory with a TTL has a lease, so a node without one needs no parent lookup.
  const parentLease =
    hasOwnKey && kv.lease === 0n ? 0n : (await resolveParents(snapshot, path)).lease;
  const lease = hasOwnKey ? kv.lease : parentLease;
  const ttlFields = await ttls.getTtlFields(lease, parentLease);
  if (node.kind === "file") return fileNode(path, kv.value, kv, ttlFields);
  const nodes = await listDirectory(path, recursive, lease, context);
  return directoryNode(path, kv, ttlFields, nodes);
}
