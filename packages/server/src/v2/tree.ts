/**
 * The keys as etcd v2 shows them: a tree of directories and texts. `/app` is the directory of all keys that begin
 * with `/app/`. Indexes are revisions.
 */
import type { ReadMemory } from "../lib/read-memory.ts";

/** A directory or a text, with the names that its JSON has. */
export interface TreeNode {
  /** Its path: `/` and the names, without a slash at the end. The root has none. */
  readonly key?: string;
  readonly value?: string;
  readonly dir?: true;
  /** When it expires, as RFC 3339 text, and the seconds until then. */
  readonly expiration?: string;
  readonly ttl?: number;
  readonly nodes?: readonly TreeNode[];
  readonly modifiedIndex?: number;
  readonly createdIndex?: number;
}

export type Action =
  | "get"
  | "set"
  | "create"
  | "update"
  | "delete"
  | "expire"
  | "compareAndSwap"
  | "compareAndDelete";

/** A node that a request has found or changed. Watchers get the same. */
export interface TreeEvent {
  readonly action: Action;
  readonly node: TreeNode;
  /** The node before the change. */
  readonly prevNode?: TreeNode;
}

/** An event with the revision of the store that it was read or written at. */
export interface TreeAnswer extends TreeEvent {
  readonly index: number;
}

export interface GetOptions {
  readonly recursive: boolean;
  readonly sorted: boolean;
  /** Asks a quorum for the newest state; otherwise this member's own state is good enough. */
  readonly quorum: boolean;
}

/** The conditions of a change. Omitted ones always hold. */
export interface Conditions {
  readonly prevExist?: boolean | undefined;
  readonly prevValue?: string | undefined;
  readonly prevIndex?: number | undefined;
}

export interface SetOptions extends Conditions {
  /** Undefined keeps a directory, or with `refresh` the value. */
  readonly value?: string | undefined;
  readonly dir: boolean;
  /** In seconds; undefined for a node that stays. */
  readonly ttl?: number | undefined;
  /** Changes only the time to live. Watchers are not told. */
  readonly refresh: boolean;
}

export interface DeleteOptions extends Omit<Conditions, "prevExist"> {
  /** Allows the deletion of an empty directory. */
  readonly dir: boolean;
  /** Allows the deletion of a directory with all that is in it. */
  readonly recursive: boolean;
}

/** Every method rejects with a `TreeError` for anything that a client may see. */
export interface Tree {
  get(path: string, options: GetOptions, memory?: ReadMemory): Promise<TreeAnswer>;
  set(path: string, options: SetOptions): Promise<TreeAnswer>;
  /** Creates a node in the directory. Its name sorts after those that were created before. */
  createInOrder(
    path: string,
    options: Pick<SetOptions, "value" | "dir" | "ttl">,
  ): Promise<TreeAnswer>;
  delete(path: string, options: DeleteOptions): Promise<TreeAnswer>;
}
