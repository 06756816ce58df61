/** Converts the key changes of a revision into changes of the nodes that a client watches. */
import { Event_EventType, type KeyValue } from "@kvorum/proto";
import type { MemberPort } from "../../member/ports.ts";
import { isTtlChange, isSilent } from "../keys/lease-id.ts";
import { DirectoriesAt } from "./directories-at.ts";
import type { KeyChange } from "./range-changes.ts";
import { nodeAt, type WatchedPath } from "./watched-path.ts";

export interface NodeChange {
  readonly path: string;
  readonly revision: number;
  /** True if the node is a directory, or was one before it was removed. */
  readonly isDirectory: boolean;
  /** The key that represents the node after the change, or undefined if the node was removed. */
  readonly after?: KeyValue | undefined;
  /** The node before the change. Undefined if the node is new or its previous version is unavailable. */
  readonly before?: { readonly kv: KeyValue; readonly isDirectory: boolean } | undefined;
  /** True if the node was removed because its lease expired. */
  readonly isExpiry: boolean;
}

/** The number of changes processed before yielding to the event loop. */
const CHANGES_PER_YIELD = 500;

/**
 * `changes` must be all the changes of one revision. A removed directory is reported as one node, regardless of its
 * contents.
 */
export async function nodeChanges(
  changes: readonly KeyChange[],
  watched: WatchedPath,
  member: Pick<MemberPort, "range">,
  pause: () => Promise<void>,
): Promise<NodeChange[]> {
  const directories = new DirectoriesAt(member, changes[0]!.event.kv!.modRevision);
  const found = new Map<string, NodeChange>();
  let removedDirectory: NodeChange | undefined;
  for (const [at, change] of changes.entries()) {
    if (at % CHANGES_PER_YIELD === CHANGES_PER_YIELD - 1) await pause();
    if (removedDirectory !== undefined && isDeletedWith(removedDirectory, change)) continue;
    const node = await nodeOf(change, directories);
    if (node === undefined) continue;
    found.set(node.path, mergeChanges(found.get(node.path), node));
    if (node.after === undefined && node.isDirectory) removedDirectory = node;
  }
  const all = [...found.values()];
  return all.filter((node) => watched.isVisible(node.path) && !isKeepMarker(node, all));
}

/** Reports whether the key was deleted as part of this removed directory. */
function isDeletedWith({ path }: NodeChange, { event }: KeyChange): boolean {
  return event.type === Event_EventType.DELETE && nodeAt(event.kv!).path.startsWith(`${path}/`);
}

/**
 * Returns undefined if only the key's TTL changed, or if a marker was added to or removed from a directory that has
 * other keys.
 */
async function nodeOf(
  { event, isExpiry }: KeyChange,
  directories: DirectoriesAt,
): Promise<NodeChange | undefined> {
  const kv = event.kv!;
  const revision = kv.modRevision;
  const { path, isMarker } = nodeAt(kv);
  if (isSilent(kv, event.prevKv, isMarker)) return undefined;
  const isDeletion = event.type === Event_EventType.DELETE;
  if (isMarker && isDeletion && (await directories.count(path)) > 0) return undefined;
  const isNewMarker = isMarker && kv.version === 1 && !isTtlChange(kv);
  if (isNewMarker && (await directories.count(path)) > 1) return undefined;
  const top = isDeletion ? await directories.topOf(path) : path;
  const isDirectory = isMarker || top !== path;
  const before = event.prevKv && { kv: event.prevKv, isDirectory };
  return { path: top, revision, isDirectory, after: isDeletion ? undefined : kv, before, isExpiry };
}

/**
 * Merges two changes of one path, as when a value replaces a directory of the same name or vice versa. A
 * directory is represented by its first key.
 */
function mergeChanges(one: NodeChange | undefined, other: NodeChange): NodeChange {
  if (one === undefined) return other;
  const [primary, secondary] =
    one.after === undefined && other.after !== undefined ? [other, one] : [one, other];
  return { ...primary, before: primary.before ?? secondary.before };
}

/** Reports whether the change only adds a marker that keeps a directory alive after its last node was removed. */
function isKeepMarker(
  { path, isDirectory, after }: NodeChange,
  all: readonly NodeChange[],
): boolean {
  return (
    isDirectory && after !== undefined && all.some((other) => other.path.startsWith(`${path}/`))
  );
}
