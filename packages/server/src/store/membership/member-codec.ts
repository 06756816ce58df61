/**
 * Encodes a member as JSON, in the format of etcd's `members` bucket, `/members` response and membership
 * entry context. Kvorum adds `isReadReplica`, the release and the capabilities, which etcd ignores. IDs are unsigned 64-bit decimal
 * numbers, which JSON.parse cannot represent exactly, so decoding quotes them first.
 */
import type { ClusterMember } from "./member.ts";

export function encodeMember(member: ClusterMember): string {
  const parts = [`"id":${member.id}`, `"peerURLs":${JSON.stringify(member.peerURLs)}`];
  if (member.isLearner) parts.push('"isLearner":true');
  if (member.isReadReplica) parts.push('"isReadReplica":true');
  if (member.name !== "") parts.push(`"name":${JSON.stringify(member.name)}`);
  if (member.clientURLs.length > 0) parts.push(`"clientURLs":${JSON.stringify(member.clientURLs)}`);
  if (member.release !== undefined) parts.push(`"release":${JSON.stringify(member.release)}`);
  if (member.capabilities) parts.push(`"capabilities":${JSON.stringify(member.capabilities)}`);
  return `{${parts.join(",")}}`;
}

function stringList(value: unknown): string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

function toMember(value: unknown): ClusterMember {
  if (typeof value !== "object" || value === null) throw new SyntaxError("member is not an object");
  const fields = value as Record<string, unknown>;
  if (typeof fields["id"] !== "string") throw new SyntaxError("member has no id");
  return {
    id: BigInt(fields["id"]),
    name: typeof fields["name"] === "string" ? fields["name"] : "",
    peerURLs: stringList(fields["peerURLs"]),
    clientURLs: stringList(fields["clientURLs"]),
    isLearner: fields["isLearner"] === true,
    ...(fields["isReadReplica"] === true && { isReadReplica: true }),
    ...(typeof fields["release"] === "string" && { release: fields["release"] }),
    ...("capabilities" in fields && { capabilities: stringList(fields["capabilities"]) }),
  };
}

/**
 * Relies on etcd and Kvorum writing the ID first in each object. The pattern never matches inside a string, where
 * quotes are escaped.
 */
function quoteIds(text: string): string {
  return text.replaceAll(/\{\s*"id"\s*:\s*(\d+)/g, '{"id":"$1"');
}

/** Throws SyntaxError if the text is not a member. */
export function decodeMember(text: string): ClusterMember {
  return toMember(JSON.parse(quoteIds(text)));
}

/** Strips Kvorum-specific fields from a record. */
export function toEtcdRecord(record: Uint8Array): Uint8Array {
  const { id, name, peerURLs, clientURLs, isLearner } = decodeMember(
    Buffer.from(record).toString(),
  );
  return Buffer.from(encodeMember({ id, name, peerURLs, clientURLs, isLearner }));
}

/** Throws SyntaxError if the text is not a list of members. */
export function decodeMembers(text: string): ClusterMember[] {
  const list: unknown = JSON.parse(quoteIds(text));
  if (!Array.isArray(list)) throw new SyntaxError("members are not a list");
  return list.map(toMember);
}
