/** etcd's v2 store, a JSON tree in a Raft snapshot. Before 3.7 etcd requires it, and 3.5 reads its members there. */
import { formatId, type Member } from "../../../membership/member.ts";

interface V2Node {
  readonly Path: string;
  readonly Value?: string;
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

function memberTree({ name, peerURLs, clientURLs, isLearner }: Member): Tree {
  const raftAttributes = JSON.stringify({ peerURLs, ...(isLearner && { isLearner }) });
  if (clientURLs.length === 0 && name === "") return { raftAttributes };
  return { raftAttributes, attributes: JSON.stringify({ name, clientURLs }) };
}

/** `removed` are hexadecimal IDs. */
export function encodeV2Store(
  members: readonly Member[],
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

export const V2_KEYS_PROBLEM =
  "the cluster has v2 keys, which Kvorum would lose: delete them, or move them to the v3 API";

export function hasV2Keys(data: Uint8Array): boolean {
  if (data.length === 0) return false;
  const { Root } = JSON.parse(Buffer.from(data).toString()) as { Root?: V2Node };
  return Object.keys(Root?.Children?.["1"]?.Children ?? {}).length > 0;
}
