/** etcd's v2 store, a JSON tree in a Raft snapshot. Before 3.7 etcd requires it, and 3.5 reads its members there. */
import { decodeMember } from "../../../store/membership/member-codec.ts";
import { formatId, type ClusterMember } from "../../../store/membership/member.ts";

export interface Membership {
  readonly members: readonly ClusterMember[];
  /** Hexadecimal IDs. */
  readonly removed: readonly string[];
}

export interface V2Node {
  readonly Path: string;
  readonly Value?: string;
  readonly ExpireTime?: string;
  /** Null for a key. */
  readonly Children: Readonly<Record<string, V2Node>> | null;
}

interface Tree {
  readonly [name: string]: Tree | string;
}

function toNode(path: string, content: Tree | string): V2Node {
  if (typeof content === "string") return { Path: path, Value: content, Children: null };
  const children = Object.entries(content).map(
    ([name, child]) => [name, toNode(`${path}/${name}`, child)] as const,
  );
  return { Path: path || "/", Children: Object.fromEntries(children) };
}

function memberTree({ name, peerURLs, clientURLs, isLearner }: ClusterMember): Tree {
  const raftAttributes = JSON.stringify({ peerURLs, ...(isLearner && { isLearner }) });
  if (clientURLs.length === 0 && name === "") return { raftAttributes };
  return { raftAttributes, attributes: JSON.stringify({ name, clientURLs }) };
}

/** `removed` are hexadecimal IDs. */
export function encodeV2Store(
  members: readonly ClusterMember[],
  removed: readonly string[],
  version: string | undefined,
): Buffer {
  const cluster = {
    members: Object.fromEntries(members.map((member) => [formatId(member.id), memberTree(member)])),
    removed_members: Object.fromEntries(removed.map((id) => [id, ""])),
    ...(version !== undefined && { version }),
  };
  const Root = toNode("", { 0: cluster, 1: {} });
  return Buffer.from(JSON.stringify({ Root, CurrentIndex: 0, CurrentVersion: 2 }));
}

/** Returns the root, or undefined for a snapshot without a v2 store. */
export function parseV2Store(data: Uint8Array | undefined): V2Node | undefined {
  if (data === undefined || data.length === 0) return undefined;
  return (JSON.parse(Buffer.from(data).toString()) as { Root?: V2Node }).Root;
}

/** Returns undefined if the snapshot lists no members. */
export function decodeV2Membership(data: Uint8Array): Membership | undefined {
  const cluster = parseV2Store(data)?.Children?.["0"]?.Children;
  const members = Object.entries(cluster?.["members"]?.Children ?? {}).map(([id, { Children }]) => {
    const read = (name: string): object => JSON.parse(Children?.[name]?.Value ?? "{}") as object;
    return decodeMember(
      JSON.stringify({ ...read("raftAttributes"), ...read("attributes"), id: `0x${id}` }),
    );
  });
  const removed = Object.keys(cluster?.["removed_members"]?.Children ?? {});
  return members.length === 0 ? undefined : { members, removed };
}
