// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Read replicas: permanent learners that serve clients.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { MemberAddResponse } from "./rpc.ts";

export interface ReplicaAddRequest {
  peerUrls: string[];
  /** See MemberAddRequest.name. */
  name: string;
}

export const ReplicaAddRequest: MessageType<ReplicaAddRequest> = {
  typeName: "kvorumpb.ReplicaAddRequest",
  create: createReplicaAddRequest,
  write: writeReplicaAddRequest,
  read: readReplicaAddRequest,
  encode: (message) => encodeWith(message, writeReplicaAddRequest),
  decode: (bytes) => decodeWith(bytes, readReplicaAddRequest),
  fields: () => [
    { name: "peer_urls", localName: "peerUrls", number: 1, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyReplicaAddRequest(): ReplicaAddRequest {
  return {
    peerUrls: [],
    name: "",
  };
}

function createReplicaAddRequest(init?: Partial<ReplicaAddRequest>): ReplicaAddRequest {
  if (init === undefined) {
    return emptyReplicaAddRequest();
  }
  return {
    peerUrls: init.peerUrls ?? [],
    name: init.name ?? "",
  };
}

function writeReplicaAddRequest(m: ReplicaAddRequest, w: BinaryWriter): void {
  for (let i = 0; i < m.peerUrls.length; i++) {
    const value = m.peerUrls[i] as string;
    w.byte(10);
    w.string(value);
  }
  if (m.name.length !== 0) {
    w.byte(18);
    w.string(m.name);
  }
}

function readReplicaAddRequest(r: BinaryReader, end: number, target?: ReplicaAddRequest): ReplicaAddRequest {
  const m = target ?? emptyReplicaAddRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.peerUrls.push(r.string());
        break;
      case 18:
        m.name = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Replicas: {
  /**
   * Like MemberAdd, for a read replica. Requires the root role. It is not a field of MemberAdd, because a server without
   * read replicas would ignore that and add another kind of member.
   */
  readonly add: ApiMethod<ReplicaAddRequest, MemberAddResponse>;
} = {
  add: {
    path: "/kvorumpb.Replicas/Add",
    service: "kvorumpb.Replicas",
    name: "Add",
    requestType: ReplicaAddRequest,
    responseType: MemberAddResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/replicas/add"],
      traffic: "admin",
      audit: {"category":"admin","name":"member.add-replica","hasSecrets":true,"isInvited":false},
      isOnLearner: false,
    },
  },
};
