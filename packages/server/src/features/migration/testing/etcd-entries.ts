/** Log entries in etcd's format. */
import { encodeMember } from "../../../store/membership/member-codec.ts";
import type { ClusterMember } from "../../../store/membership/member.ts";
import type { ConfChangeType, Entry } from "../../../consensus/raft/messages.ts";
import { encodeFields, type FieldValue } from "../etcd-protocol/fields.ts";
import { encodeEtcdConfChange } from "../etcd-protocol/raftpb.ts";

export type Payload = Pick<Entry, "type" | "data">;

export function member(id: number, fields: Partial<ClusterMember> = {}): ClusterMember {
  return {
    id: BigInt(id),
    name: "",
    peerURLs: [`http://m${id}:2380`],
    clientURLs: [],
    isLearner: false,
    ...fields,
  };
}

function change(type: ConfChangeType, id: number | bigint, json: string): Payload {
  const data = encodeEtcdConfChange({
    id: 1n,
    type,
    nodeId: BigInt(id),
    context: Buffer.from(json),
  });
  return { type: "EntryConfChange", data };
}

export const add = (added: ClusterMember): Payload =>
  change(
    added.isLearner ? "ConfChangeAddLearnerNode" : "ConfChangeAddNode",
    added.id,
    encodeMember(added),
  );
export const update = (updated: ClusterMember): Payload =>
  change("ConfChangeUpdateNode", updated.id, encodeMember(updated));
export const promote = (id: number): Payload =>
  change("ConfChangeAddNode", id, `{"id":${id},"isPromote":true}`);
export const remove = (id: number): Payload => change("ConfChangeRemoveNode", id, "");

const V2_FIELDS = {
  value: 4,
  dir: 5,
  prevValue: 6,
  prevIndex: 7,
  prevExist: 8,
  expiration: 9,
  recursive: 12,
  time: 15,
  refresh: 17,
};

export function v2(
  method: string,
  path: string,
  options: Partial<Record<keyof typeof V2_FIELDS, string | number>> = {},
): Payload {
  const fields = Object.entries(options).map(
    ([name, value]): FieldValue => [
      V2_FIELDS[name as keyof typeof V2_FIELDS],
      typeof value === "string" ? Buffer.from(value) : value,
    ],
  );
  return {
    type: "EntryNormal",
    data: encodeFields([[1, 1], [2, Buffer.from(method)], [3, Buffer.from(path)], ...fields]),
  };
}
