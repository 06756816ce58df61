/**
 * The keyspace as the etcd v2 API presents it: a tree of directories and string values. `/app` is the
 * directory of all keys that start with `/app/`. Indexes are revisions.
 */
import type { ReadMemory } from "../../base/memory/read-memory.ts";

/** A directory or a value. The field names are those of the v2 JSON format. */
export interface TreeNode {
  /** The absolute path, without a trailing slash. Omitted for the root. */
  readonly key?: string;
  readonly value?: string;
  readonly dir?: true;
  /** The expiry time in RFC 3339 format. `ttl` is the number of seconds until then. */
  readonly expiration?: string;
  readonly ttl?: number;
  readonly nodes?: readonly TreeNode[];
  readonly modifiedIndex?: number;
  readonly createdIndex?: number;
}

export type Action =
  "get" | "set" | "create" | "update" | "delete" | "expire" | "compareAndSwap" | "compareAndDelete";

/** The result of reading or changing a node. Watchers receive the same events. */
export interface TreeEvent {
  readonly action: Action;
  readonly node: TreeNode;
  /** The node before the change. */
  readonly prevNode?: TreeNode;
}

/** An event with the store revision at which it was read or written. */
export interface TreeResult extends TreeEvent {
  readonly index: number;
}

export interface GetOptions {
  readonly recursive: boolean;
  readonly sorted: boolean;
  /** True for a linearizable read. Otherwise the member serves its local state. */
  readonly quorum: boolean;
}

/** The preconditions of a write. Omitted ones are always satisfied. */
export interface Conditions {
  readonly prevExist?: boolean | undefined;
  readonly prevValue?: string | undefined;
  readonly prevIndex?: number | undefined;
}

export interface SetOptions extends Conditions {
  /** Undefined for a directory, or with `refresh` to keep the current value. */
  readonly value?: string | undefined;
  readonly dir: boolean;
  /** In seconds; undefined for a node that never expires. */
  readonly ttl?: number | undefined;
  /** Changes only the TTL, without notifying watchers. */
  readonly refresh: boolean;
}

export interface DeleteOptions extends Omit<Conditions, "prevExist"> {
  /** Allows deleting an empty directory. */
  readonly dir: boolean;
  /** Allows deleting a directory and its contents. */
  readonly recursive: boolean;
}

/** Every method rejects with a `TreeError` for any client-visible error. */
export interface Tree {
  get(path: string, options: GetOptions, memory?: ReadMemory): Promise<TreeResult>;
  set(path: string, options: SetOptions): Promise<TreeResult>;
  /** Creates a node in the directory, with a name that sorts after all previously created ones. */
  createInOrder(
    path: string,
    options: Pick<SetOptions, "value" | "dir" | "ttl">,
  ): Promise<TreeResult>;
  delete(path: string, options: DeleteOptions): Promise<TreeResult>;
}
