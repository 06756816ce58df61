/** Lists the children of a directory, optionally recursively. */
import type { KeyValue } from "@kvorum/proto";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import { runSliced, type Slicer, runToEnd, sortInSteps } from "../../../base/lib/steps.ts";
import type { TreeNode } from "../tree.ts";
import { directoryNode, type TreeContext, fileNode } from "./change.ts";
import type { TtlFields } from "./node-ttls.ts";
import { isHidden, isValidName } from "./paths.ts";
import { isMarkerOf, readablePrefixes } from "./stored-node.ts";

interface Directory {
  /** The directory's marker if it has one; otherwise the first key found in it. */
  first: KeyValue | undefined;
  readonly files: Map<string, KeyValue>;
  readonly directories: Map<string, Directory>;
}

/** Deeper directories are listed without their children, so that the response is not too deeply nested to serialize. */
const LEVELS_MAX = 1000;
/** The number of nodes built before yielding to other requests. */
const NODES_PER_SLICE = 256;
/** Estimated object overhead per node. */
const NODE_BYTES = 512;
/** A value is held as bytes, and as a string of up to two bytes per character. */
const VALUE_SIZE_FACTOR = 3;

/** `lease` is the directory's lease. Children that inherit it report no TTL of their own. */
export async function listDirectory(
  path: string,
  isRecursive: boolean,
  lease: bigint,
  { snapshot, ttls }: TreeContext,
): Promise<readonly TreeNode[]> {
  const listing = new Listing(isRecursive ? LEVELS_MAX : 1);
  for (const prefix of await readablePrefixes(snapshot, path)) {
    // Descend into a subdirectory only for a recursive listing, and never if its name is invalid.
    const nextKey = (key: string): string => {
      const [name = "", ...inside] = key.slice(prefix.length).split("/", 2);
      const shouldDescend = inside.length === 0 || (isRecursive && isValidName(name));
      return shouldDescend ? `${key}\0` : `${prefix}${name}0`;
    };
    for await (const kvs of snapshot.pages(prefix, nextKey)) {
      const before = listing.bytes;
      for (const kv of kvs) listing.add(kv, prefix);
      snapshot.retain(listing.bytes - before);
    }
  }
  const remainingSeconds = await ttls.secondsLeft(listing.leases);
  const getTtlFields = (ownLease: bigint): TtlFields =>
    ttls.toTtlFields(remainingSeconds.get(ownLease)!);
  const builder = new NodeBuilder(getTtlFields, snapshot.slicer);
  return builder.buildNodes(listing.root, path, lease);
}

/** Groups keys into directories. */
class Listing {
  readonly root: Directory = emptyDirectory();
  readonly leases = new Set<bigint>();
  /** Estimated memory of the listing and of the nodes built from it. */
  bytes = 0;
  readonly #levels: number;
  #lastCharged: KeyValue | undefined;

  constructor(levels: number) {
    this.#levels = levels;
  }

  /** If a key exists both with and without the leading slash, the first one added wins. */
  add(kv: KeyValue, prefix: string): void {
    const names = bytesToKey(kv.key)
      .slice(prefix.length)
      .split("/", this.#levels + 1);
    const last = names.pop()!;
    let directory = this.root;
    for (const name of names) {
      if (!isValidName(name)) return;
      const child = directory.directories.getOrInsertComputed(name, emptyDirectory);
      directory = child;
      directory.first ??= this.#chargeNode(kv);
    }
    if (last === "") {
      this.leases.add(kv.lease);
    } else if (names.length < this.#levels && isValidName(last) && !directory.files.has(last)) {
      directory.files.set(last, this.#chargeNode(kv));
      this.leases.add(kv.lease);
    }
  }

  /** The value is counted once, even if its key also creates directories. */
  #chargeNode(kv: KeyValue): KeyValue {
    const valueBytes = kv === this.#lastCharged ? 0 : kv.value.length;
    this.bytes += NODE_BYTES + kv.key.length + VALUE_SIZE_FACTOR * valueBytes;
    this.#lastCharged = kv;
    return kv;
  }
}

function* visibleNames({ files, directories }: Directory): Generator<string> {
  for (const name of files.keys()) if (!isHidden(name) && !directories.has(name)) yield name;
  for (const name of directories.keys()) if (!isHidden(name)) yield name;
}

function emptyDirectory(): Directory {
  return { first: undefined, files: new Map(), directories: new Map() };
}

/** Builds the nodes of a listing in name order, periodically yielding to other requests. */
class NodeBuilder {
  readonly #getTtlFields: (lease: bigint) => TtlFields;
  readonly #slicer: Slicer;
  #count = 0;

  constructor(getTtlFields: (lease: bigint) => TtlFields, slicer: Slicer) {
    this.#getTtlFields = getTtlFields;
    this.#slicer = slicer;
  }

  async buildNodes(directory: Directory, path: string, lease: bigint): Promise<TreeNode[]> {
    const { files, directories } = directory;
    const slicer = this.#slicer;
    const sorting = sortInSteps(visibleNames(directory), (a, b) => (a < b ? -1 : 1), slicer);
    const isSmall = files.size + directories.size < NODES_PER_SLICE;
    const names = isSmall ? runToEnd(sorting) : await runSliced(sorting, slicer);
    const nodes: TreeNode[] = [];
    for (const name of names) {
      if (++this.#count % NODES_PER_SLICE === 0) await slicer.pause();
      const subdirectory = directories.get(name);
      nodes.push(
        subdirectory === undefined
          ? this.#buildFile(`${path}/${name}`, files.get(name)!, lease)
          : await this.#buildDirectory(`${path}/${name}`, subdirectory, lease),
      );
    }
    return nodes;
  }

  #buildFile(path: string, kv: KeyValue, lease: bigint): TreeNode {
    return fileNode(path, kv.value, kv, this.#getTtlFields(kv.lease === lease ? 0n : kv.lease));
  }

  async #buildDirectory(path: string, directory: Directory, lease: bigint): Promise<TreeNode> {
    const first = directory.first!;
    const ownLease = isMarkerOf(path, first) ? first.lease : lease;
    const nodes = await this.buildNodes(directory, path, ownLease);
    const ttlFields = this.#getTtlFields(ownLease === lease ? 0n : ownLease);
    return directoryNode(path, first, ttlFields, nodes);
  }
}
