// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// The names of members that have not started, and dry runs of membership changes.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { ResponseHeader } from "./rpc.ts";

export interface MemberName {
  id: bigint;
  /** Empty if the member was added without a name and has not started. */
  name: string;
}

export const MemberName: MessageType<MemberName> = {
  typeName: "kvorumpb.MemberName",
  create: createMemberName,
  write: writeMemberName,
  read: readMemberName,
  encode: (message) => encodeWith(message, writeMemberName),
  decode: (bytes) => decodeWith(bytes, readMemberName),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyMemberName(): MemberName {
  return {
    id: 0n,
    name: "",
  };
}

function createMemberName(init?: Partial<MemberName>): MemberName {
  if (init === undefined) {
    return emptyMemberName();
  }
  return {
    id: init.id ?? 0n,
    name: init.name ?? "",
  };
}

function writeMemberName(m: MemberName, w: BinaryWriter): void {
  if (m.id !== 0n) {
    w.byte(8);
    w.bigint(m.id);
  }
  if (m.name.length !== 0) {
    w.byte(18);
    w.string(m.name);
  }
}

function readMemberName(r: BinaryReader, end: number, target?: MemberName): MemberName {
  const m = target ?? emptyMemberName();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.id = r.uint64();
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

export interface MemberNamesRequest {
}

export const MemberNamesRequest: MessageType<MemberNamesRequest> = {
  typeName: "kvorumpb.MemberNamesRequest",
  create: createMemberNamesRequest,
  write: writeMemberNamesRequest,
  read: readMemberNamesRequest,
  encode: (message) => encodeWith(message, writeMemberNamesRequest),
  decode: (bytes) => decodeWith(bytes, readMemberNamesRequest),
  fields: () => [
  ],
};

function createMemberNamesRequest(): MemberNamesRequest {
  return {};
}

function writeMemberNamesRequest(_m: MemberNamesRequest, _w: BinaryWriter): void {
}

function readMemberNamesRequest(r: BinaryReader, end: number, target?: MemberNamesRequest): MemberNamesRequest {
  const m = target ?? createMemberNamesRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface MemberNamesResponse {
  header: ResponseHeader | undefined;
  names: MemberName[];
}

export const MemberNamesResponse: MessageType<MemberNamesResponse> = {
  typeName: "kvorumpb.MemberNamesResponse",
  create: createMemberNamesResponse,
  write: writeMemberNamesResponse,
  read: readMemberNamesResponse,
  encode: (message) => encodeWith(message, writeMemberNamesResponse),
  decode: (bytes) => decodeWith(bytes, readMemberNamesResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "names", localName: "names", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: MemberName as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyMemberNamesResponse(): MemberNamesResponse {
  return {
    header: undefined,
    names: [],
  };
}

function createMemberNamesResponse(init?: Partial<MemberNamesResponse>): MemberNamesResponse {
  if (init === undefined) {
    return emptyMemberNamesResponse();
  }
  return {
    header: init.header,
    names: init.names ?? [],
  };
}

function writeMemberNamesResponse(m: MemberNamesResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.names.length; i++) {
    const value = m.names[i] as MemberName;
    w.byte(18);
    const mark = w.fork(0);
    writeMemberName(value, w);
    w.join(mark);
  }
}

function readMemberNamesResponse(r: BinaryReader, end: number, target?: MemberNamesResponse): MemberNamesResponse {
  const m = target ?? emptyMemberNamesResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.names.push(readMemberName(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface MemberCheckAddRequest {
  peerUrls: string[];
  isLearner: boolean;
  isReadReplica: boolean;
}

export const MemberCheckAddRequest: MessageType<MemberCheckAddRequest> = {
  typeName: "kvorumpb.MemberCheckAddRequest",
  create: createMemberCheckAddRequest,
  write: writeMemberCheckAddRequest,
  read: readMemberCheckAddRequest,
  encode: (message) => encodeWith(message, writeMemberCheckAddRequest),
  decode: (bytes) => decodeWith(bytes, readMemberCheckAddRequest),
  fields: () => [
    { name: "peer_urls", localName: "peerUrls", number: 1, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_learner", localName: "isLearner", number: 2, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_read_replica", localName: "isReadReplica", number: 3, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyMemberCheckAddRequest(): MemberCheckAddRequest {
  return {
    peerUrls: [],
    isLearner: false,
    isReadReplica: false,
  };
}

function createMemberCheckAddRequest(init?: Partial<MemberCheckAddRequest>): MemberCheckAddRequest {
  if (init === undefined) {
    return emptyMemberCheckAddRequest();
  }
  return {
    peerUrls: init.peerUrls ?? [],
    isLearner: init.isLearner ?? false,
    isReadReplica: init.isReadReplica ?? false,
  };
}

function writeMemberCheckAddRequest(m: MemberCheckAddRequest, w: BinaryWriter): void {
  for (let i = 0; i < m.peerUrls.length; i++) {
    const value = m.peerUrls[i] as string;
    w.byte(10);
    w.string(value);
  }
  if (m.isLearner) {
    w.byte(16);
    w.bool(m.isLearner);
  }
  if (m.isReadReplica) {
    w.byte(24);
    w.bool(m.isReadReplica);
  }
}

function readMemberCheckAddRequest(r: BinaryReader, end: number, target?: MemberCheckAddRequest): MemberCheckAddRequest {
  const m = target ?? emptyMemberCheckAddRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.peerUrls.push(r.string());
        break;
      case 16:
        m.isLearner = r.bool();
        break;
      case 24:
        m.isReadReplica = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface MemberCheckRemoveRequest {
  id: bigint;
}

export const MemberCheckRemoveRequest: MessageType<MemberCheckRemoveRequest> = {
  typeName: "kvorumpb.MemberCheckRemoveRequest",
  create: createMemberCheckRemoveRequest,
  write: writeMemberCheckRemoveRequest,
  read: readMemberCheckRemoveRequest,
  encode: (message) => encodeWith(message, writeMemberCheckRemoveRequest),
  decode: (bytes) => decodeWith(bytes, readMemberCheckRemoveRequest),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyMemberCheckRemoveRequest(): MemberCheckRemoveRequest {
  return {
    id: 0n,
  };
}

function createMemberCheckRemoveRequest(init?: Partial<MemberCheckRemoveRequest>): MemberCheckRemoveRequest {
  if (init === undefined) {
    return emptyMemberCheckRemoveRequest();
  }
  return {
    id: init.id ?? 0n,
  };
}

function writeMemberCheckRemoveRequest(m: MemberCheckRemoveRequest, w: BinaryWriter): void {
  if (m.id !== 0n) {
    w.byte(8);
    w.bigint(m.id);
  }
}

function readMemberCheckRemoveRequest(r: BinaryReader, end: number, target?: MemberCheckRemoveRequest): MemberCheckRemoveRequest {
  const m = target ?? emptyMemberCheckRemoveRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.id = r.uint64();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface MemberCheckResponse {
  header: ResponseHeader | undefined;
}

export const MemberCheckResponse: MessageType<MemberCheckResponse> = {
  typeName: "kvorumpb.MemberCheckResponse",
  create: createMemberCheckResponse,
  write: writeMemberCheckResponse,
  read: readMemberCheckResponse,
  encode: (message) => encodeWith(message, writeMemberCheckResponse),
  decode: (bytes) => decodeWith(bytes, readMemberCheckResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyMemberCheckResponse(): MemberCheckResponse {
  return {
    header: undefined,
  };
}

function createMemberCheckResponse(init?: Partial<MemberCheckResponse>): MemberCheckResponse {
  if (init === undefined) {
    return emptyMemberCheckResponse();
  }
  return {
    header: init.header,
  };
}

function writeMemberCheckResponse(m: MemberCheckResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
}

function readMemberCheckResponse(r: BinaryReader, end: number, target?: MemberCheckResponse): MemberCheckResponse {
  const m = target ?? emptyMemberCheckResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Members: {
  /** Lists the names of all members, including those that have not started. Needs no quorum. */
  readonly listNames: ApiMethod<MemberNamesRequest, MemberNamesResponse>;
  /** Names a member that was added without a name. A member that has one keeps it. Requires the root role. */
  readonly setName: ApiMethod<MemberName, MemberNamesResponse>;
  /** Fails as the addition would, and changes nothing. Requires the root role. */
  readonly checkAdd: ApiMethod<MemberCheckAddRequest, MemberCheckResponse>;
  /** Fails as the removal would, and changes nothing. Requires the root role. */
  readonly checkRemove: ApiMethod<MemberCheckRemoveRequest, MemberCheckResponse>;
} = {
  listNames: {
    path: "/kvorumpb.Members/ListNames",
    service: "kvorumpb.Members",
    name: "ListNames",
    requestType: MemberNamesRequest,
    responseType: MemberNamesResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/members/list-names"],
      traffic: "admin",
      audit: {"category":"access","name":"members.list-names","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  setName: {
    path: "/kvorumpb.Members/SetName",
    service: "kvorumpb.Members",
    name: "SetName",
    requestType: MemberName,
    responseType: MemberNamesResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/members/set-name"],
      traffic: "admin",
      audit: {"category":"admin","name":"member.set-name","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  checkAdd: {
    path: "/kvorumpb.Members/CheckAdd",
    service: "kvorumpb.Members",
    name: "CheckAdd",
    requestType: MemberCheckAddRequest,
    responseType: MemberCheckResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/members/check-add"],
      traffic: "admin",
      audit: {"category":"access","name":"members.check-add","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  checkRemove: {
    path: "/kvorumpb.Members/CheckRemove",
    service: "kvorumpb.Members",
    name: "CheckRemove",
    requestType: MemberCheckRemoveRequest,
    responseType: MemberCheckResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/members/check-remove"],
      traffic: "admin",
      audit: {"category":"access","name":"members.check-remove","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
