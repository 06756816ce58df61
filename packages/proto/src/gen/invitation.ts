// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Joining a cluster by invitation: `kvorum --join TOKEN`.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { Member, ResponseHeader } from "./rpc.ts";

export interface InvitationCreateRequest {
  /** Name of the new member; empty for the next free one of m1, m2, … */
  name: string;
  /** Seconds until the invitation expires; 0 for an hour. */
  ttl: number;
  /** The new member's default peer URLs, which the token carries. Members before 0.3.0 ignore them. */
  peerUrls: string[];
  /** The invitation admits only a read replica. Members before 0.4.0 ignore this, so check the response. */
  readReplica: boolean;
}

export const InvitationCreateRequest: MessageType<InvitationCreateRequest> = {
  typeName: "kvorumpb.InvitationCreateRequest",
  create: createInvitationCreateRequest,
  write: writeInvitationCreateRequest,
  read: readInvitationCreateRequest,
  encode: (message) => encodeWith(message, writeInvitationCreateRequest),
  decode: (bytes) => decodeWith(bytes, readInvitationCreateRequest),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "ttl", localName: "ttl", number: 2, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "peer_urls", localName: "peerUrls", number: 3, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "read_replica", localName: "readReplica", number: 4, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyInvitationCreateRequest(): InvitationCreateRequest {
  return {
    name: "",
    ttl: 0,
    peerUrls: [],
    readReplica: false,
  };
}

function createInvitationCreateRequest(init?: Partial<InvitationCreateRequest>): InvitationCreateRequest {
  if (init === undefined) {
    return emptyInvitationCreateRequest();
  }
  return {
    name: init.name ?? "",
    ttl: init.ttl ?? 0,
    peerUrls: init.peerUrls ?? [],
    readReplica: init.readReplica ?? false,
  };
}

function writeInvitationCreateRequest(m: InvitationCreateRequest, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.string(m.name);
  }
  if (m.ttl !== 0) {
    w.byte(16);
    w.int64Number(m.ttl);
  }
  for (let i = 0; i < m.peerUrls.length; i++) {
    const value = m.peerUrls[i] as string;
    w.byte(26);
    w.string(value);
  }
  if (m.readReplica) {
    w.byte(32);
    w.bool(m.readReplica);
  }
}

function readInvitationCreateRequest(r: BinaryReader, end: number, target?: InvitationCreateRequest): InvitationCreateRequest {
  const m = target ?? emptyInvitationCreateRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.string();
        break;
      case 16:
        m.ttl = r.int64Number();
        break;
      case 26:
        m.peerUrls.push(r.string());
        break;
      case 32:
        m.readReplica = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface InvitationCreateResponse {
  header: ResponseHeader | undefined;
  /** The argument of `kvorum --join`. Keep it secret: it admits one member. */
  token: string;
  name: string;
  expires: number;
  /** The flags that the new member needs in addition to the token, because the cluster cannot provide their values. */
  neededFlags: string[];
  /** Identifies the invitation in `List` and `Revoke`. Not a secret. */
  id: string;
  readReplica: boolean;
}

export const InvitationCreateResponse: MessageType<InvitationCreateResponse> = {
  typeName: "kvorumpb.InvitationCreateResponse",
  create: createInvitationCreateResponse,
  write: writeInvitationCreateResponse,
  read: readInvitationCreateResponse,
  encode: (message) => encodeWith(message, writeInvitationCreateResponse),
  decode: (bytes) => decodeWith(bytes, readInvitationCreateResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "token", localName: "token", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "expires", localName: "expires", number: 4, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "needed_flags", localName: "neededFlags", number: 5, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "id", localName: "id", number: 6, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "read_replica", localName: "readReplica", number: 7, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyInvitationCreateResponse(): InvitationCreateResponse {
  return {
    header: undefined,
    token: "",
    name: "",
    expires: 0,
    neededFlags: [],
    id: "",
    readReplica: false,
  };
}

function createInvitationCreateResponse(init?: Partial<InvitationCreateResponse>): InvitationCreateResponse {
  if (init === undefined) {
    return emptyInvitationCreateResponse();
  }
  return {
    header: init.header,
    token: init.token ?? "",
    name: init.name ?? "",
    expires: init.expires ?? 0,
    neededFlags: init.neededFlags ?? [],
    id: init.id ?? "",
    readReplica: init.readReplica ?? false,
  };
}

function writeInvitationCreateResponse(m: InvitationCreateResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.token.length !== 0) {
    w.byte(18);
    w.string(m.token);
  }
  if (m.name.length !== 0) {
    w.byte(26);
    w.string(m.name);
  }
  if (m.expires !== 0) {
    w.byte(32);
    w.int64Number(m.expires);
  }
  for (let i = 0; i < m.neededFlags.length; i++) {
    const value = m.neededFlags[i] as string;
    w.byte(42);
    w.string(value);
  }
  if (m.id.length !== 0) {
    w.byte(50);
    w.string(m.id);
  }
  if (m.readReplica) {
    w.byte(56);
    w.bool(m.readReplica);
  }
}

function readInvitationCreateResponse(r: BinaryReader, end: number, target?: InvitationCreateResponse): InvitationCreateResponse {
  const m = target ?? emptyInvitationCreateResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.token = r.string();
        break;
      case 26:
        m.name = r.string();
        break;
      case 32:
        m.expires = r.int64Number();
        break;
      case 42:
        m.neededFlags.push(r.string());
        break;
      case 50:
        m.id = r.string();
        break;
      case 56:
        m.readReplica = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface InvitationListRequest {
}

export const InvitationListRequest: MessageType<InvitationListRequest> = {
  typeName: "kvorumpb.InvitationListRequest",
  create: createInvitationListRequest,
  write: writeInvitationListRequest,
  read: readInvitationListRequest,
  encode: (message) => encodeWith(message, writeInvitationListRequest),
  decode: (bytes) => decodeWith(bytes, readInvitationListRequest),
  fields: () => [
  ],
};

function createInvitationListRequest(): InvitationListRequest {
  return {};
}

function writeInvitationListRequest(_m: InvitationListRequest, _w: BinaryWriter): void {
}

function readInvitationListRequest(r: BinaryReader, end: number, target?: InvitationListRequest): InvitationListRequest {
  const m = target ?? createInvitationListRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface InvitationListResponse {
  header: ResponseHeader | undefined;
  invitations: InvitationInfo[];
}

export const InvitationListResponse: MessageType<InvitationListResponse> = {
  typeName: "kvorumpb.InvitationListResponse",
  create: createInvitationListResponse,
  write: writeInvitationListResponse,
  read: readInvitationListResponse,
  encode: (message) => encodeWith(message, writeInvitationListResponse),
  decode: (bytes) => decodeWith(bytes, readInvitationListResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "invitations", localName: "invitations", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: InvitationInfo as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyInvitationListResponse(): InvitationListResponse {
  return {
    header: undefined,
    invitations: [],
  };
}

function createInvitationListResponse(init?: Partial<InvitationListResponse>): InvitationListResponse {
  if (init === undefined) {
    return emptyInvitationListResponse();
  }
  return {
    header: init.header,
    invitations: init.invitations ?? [],
  };
}

function writeInvitationListResponse(m: InvitationListResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.invitations.length; i++) {
    const value = m.invitations[i] as InvitationInfo;
    w.byte(18);
    const mark = w.fork(0);
    writeInvitationInfo(value, w);
    w.join(mark);
  }
}

function readInvitationListResponse(r: BinaryReader, end: number, target?: InvitationListResponse): InvitationListResponse {
  const m = target ?? emptyInvitationListResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.invitations.push(readInvitationInfo(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface InvitationInfo {
  id: string;
  /** The name of the invited member. */
  name: string;
  expires: number;
  /** "pending", "used", "expired" or "revoked". */
  state: string;
  /** The member that used the invitation; 0 if none has. */
  memberId: bigint;
  readReplica: boolean;
}

export const InvitationInfo: MessageType<InvitationInfo> = {
  typeName: "kvorumpb.InvitationInfo",
  create: createInvitationInfo,
  write: writeInvitationInfo,
  read: readInvitationInfo,
  encode: (message) => encodeWith(message, writeInvitationInfo),
  decode: (bytes) => decodeWith(bytes, readInvitationInfo),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "expires", localName: "expires", number: 3, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "state", localName: "state", number: 4, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "member_id", localName: "memberId", number: 5, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "read_replica", localName: "readReplica", number: 6, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyInvitationInfo(): InvitationInfo {
  return {
    id: "",
    name: "",
    expires: 0,
    state: "",
    memberId: 0n,
    readReplica: false,
  };
}

function createInvitationInfo(init?: Partial<InvitationInfo>): InvitationInfo {
  if (init === undefined) {
    return emptyInvitationInfo();
  }
  return {
    id: init.id ?? "",
    name: init.name ?? "",
    expires: init.expires ?? 0,
    state: init.state ?? "",
    memberId: init.memberId ?? 0n,
    readReplica: init.readReplica ?? false,
  };
}

function writeInvitationInfo(m: InvitationInfo, w: BinaryWriter): void {
  if (m.id.length !== 0) {
    w.byte(10);
    w.string(m.id);
  }
  if (m.name.length !== 0) {
    w.byte(18);
    w.string(m.name);
  }
  if (m.expires !== 0) {
    w.byte(24);
    w.int64Number(m.expires);
  }
  if (m.state.length !== 0) {
    w.byte(34);
    w.string(m.state);
  }
  if (m.memberId !== 0n) {
    w.byte(40);
    w.bigint(m.memberId);
  }
  if (m.readReplica) {
    w.byte(48);
    w.bool(m.readReplica);
  }
}

function readInvitationInfo(r: BinaryReader, end: number, target?: InvitationInfo): InvitationInfo {
  const m = target ?? emptyInvitationInfo();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.id = r.string();
        break;
      case 18:
        m.name = r.string();
        break;
      case 24:
        m.expires = r.int64Number();
        break;
      case 34:
        m.state = r.string();
        break;
      case 40:
        m.memberId = r.uint64();
        break;
      case 48:
        m.readReplica = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface InvitationRevokeRequest {
  ids: string[];
}

export const InvitationRevokeRequest: MessageType<InvitationRevokeRequest> = {
  typeName: "kvorumpb.InvitationRevokeRequest",
  create: createInvitationRevokeRequest,
  write: writeInvitationRevokeRequest,
  read: readInvitationRevokeRequest,
  encode: (message) => encodeWith(message, writeInvitationRevokeRequest),
  decode: (bytes) => decodeWith(bytes, readInvitationRevokeRequest),
  fields: () => [
    { name: "ids", localName: "ids", number: 1, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyInvitationRevokeRequest(): InvitationRevokeRequest {
  return {
    ids: [],
  };
}

function createInvitationRevokeRequest(init?: Partial<InvitationRevokeRequest>): InvitationRevokeRequest {
  if (init === undefined) {
    return emptyInvitationRevokeRequest();
  }
  return {
    ids: init.ids ?? [],
  };
}

function writeInvitationRevokeRequest(m: InvitationRevokeRequest, w: BinaryWriter): void {
  for (let i = 0; i < m.ids.length; i++) {
    const value = m.ids[i] as string;
    w.byte(10);
    w.string(value);
  }
}

function readInvitationRevokeRequest(r: BinaryReader, end: number, target?: InvitationRevokeRequest): InvitationRevokeRequest {
  const m = target ?? emptyInvitationRevokeRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.ids.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface InvitationRevokeResponse {
  header: ResponseHeader | undefined;
  /** The invitations that were pending until this request. */
  revoked: string[];
}

export const InvitationRevokeResponse: MessageType<InvitationRevokeResponse> = {
  typeName: "kvorumpb.InvitationRevokeResponse",
  create: createInvitationRevokeResponse,
  write: writeInvitationRevokeResponse,
  read: readInvitationRevokeResponse,
  encode: (message) => encodeWith(message, writeInvitationRevokeResponse),
  decode: (bytes) => decodeWith(bytes, readInvitationRevokeResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "revoked", localName: "revoked", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyInvitationRevokeResponse(): InvitationRevokeResponse {
  return {
    header: undefined,
    revoked: [],
  };
}

function createInvitationRevokeResponse(init?: Partial<InvitationRevokeResponse>): InvitationRevokeResponse {
  if (init === undefined) {
    return emptyInvitationRevokeResponse();
  }
  return {
    header: init.header,
    revoked: init.revoked ?? [],
  };
}

function writeInvitationRevokeResponse(m: InvitationRevokeResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.revoked.length; i++) {
    const value = m.revoked[i] as string;
    w.byte(18);
    w.string(value);
  }
}

function readInvitationRevokeResponse(r: BinaryReader, end: number, target?: InvitationRevokeResponse): InvitationRevokeResponse {
  const m = target ?? emptyInvitationRevokeResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.revoked.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface GreetRequest {
}

export const GreetRequest: MessageType<GreetRequest> = {
  typeName: "kvorumpb.GreetRequest",
  create: createGreetRequest,
  write: writeGreetRequest,
  read: readGreetRequest,
  encode: (message) => encodeWith(message, writeGreetRequest),
  decode: (bytes) => decodeWith(bytes, readGreetRequest),
  fields: () => [
  ],
};

function createGreetRequest(): GreetRequest {
  return {};
}

function writeGreetRequest(_m: GreetRequest, _w: BinaryWriter): void {
}

function readGreetRequest(r: BinaryReader, end: number, target?: GreetRequest): GreetRequest {
  const m = target ?? createGreetRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface GreetResponse {
  header: ResponseHeader | undefined;
  /** The cluster's CA certificate, PEM-encoded. The token contains its SHA-256 hash. */
  authority: string;
  /** The responding member's clock. */
  time: number;
}

export const GreetResponse: MessageType<GreetResponse> = {
  typeName: "kvorumpb.GreetResponse",
  create: createGreetResponse,
  write: writeGreetResponse,
  read: readGreetResponse,
  encode: (message) => encodeWith(message, writeGreetResponse),
  decode: (bytes) => decodeWith(bytes, readGreetResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "authority", localName: "authority", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "time", localName: "time", number: 3, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyGreetResponse(): GreetResponse {
  return {
    header: undefined,
    authority: "",
    time: 0,
  };
}

function createGreetResponse(init?: Partial<GreetResponse>): GreetResponse {
  if (init === undefined) {
    return emptyGreetResponse();
  }
  return {
    header: init.header,
    authority: init.authority ?? "",
    time: init.time ?? 0,
  };
}

function writeGreetResponse(m: GreetResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.authority.length !== 0) {
    w.byte(18);
    w.string(m.authority);
  }
  if (m.time !== 0) {
    w.byte(24);
    w.int64Number(m.time);
  }
}

function readGreetResponse(r: BinaryReader, end: number, target?: GreetResponse): GreetResponse {
  const m = target ?? emptyGreetResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.authority = r.string();
        break;
      case 24:
        m.time = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface JoinRequest {
  /** From the token; both are empty without an invitation. */
  invitation: string;
  secret: Uint8Array;
  /** The cluster that the token is for; 0 without an invitation. */
  clusterId: bigint;
  name: string;
  /** The new member's peer URLs. A URL without a scheme gets the responding member's scheme. */
  peerUrls: string[];
  /** The new member's clock. */
  time: number;
  /** For a certificate: the public key (SubjectPublicKeyInfo in DER), and the addresses and names of the machine. */
  publicKey: Uint8Array;
  hosts: string[];
  /**
   * A PKCS #10 certificate signing request in DER for `public_key`. Members before 0.3.0 send none. They cannot renew a
   * certificate, so theirs expires with the CA.
   */
  csr: Uint8Array;
  /** The shared flags that the new member's release supports. Members before 0.3.0 send none. */
  knownFlags: string[];
  /** Join as a read replica. Members before 0.4.0 ignore this, so check the response to `Preflight`. */
  readReplica: boolean;
  /** The new member's Kvorum release. Members before 0.4.0 send none. */
  release: string;
}

export const JoinRequest: MessageType<JoinRequest> = {
  typeName: "kvorumpb.JoinRequest",
  create: createJoinRequest,
  write: writeJoinRequest,
  read: readJoinRequest,
  encode: (message) => encodeWith(message, writeJoinRequest),
  decode: (bytes) => decodeWith(bytes, readJoinRequest),
  fields: () => [
    { name: "invitation", localName: "invitation", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "secret", localName: "secret", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "cluster_id", localName: "clusterId", number: 3, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 4, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "peer_urls", localName: "peerUrls", number: 5, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "time", localName: "time", number: 6, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "public_key", localName: "publicKey", number: 7, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "hosts", localName: "hosts", number: 8, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "csr", localName: "csr", number: 9, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "known_flags", localName: "knownFlags", number: 10, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "read_replica", localName: "readReplica", number: 11, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "release", localName: "release", number: 12, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyJoinRequest(): JoinRequest {
  return {
    invitation: "",
    secret: EMPTY_BYTES,
    clusterId: 0n,
    name: "",
    peerUrls: [],
    time: 0,
    publicKey: EMPTY_BYTES,
    hosts: [],
    csr: EMPTY_BYTES,
    knownFlags: [],
    readReplica: false,
    release: "",
  };
}

function createJoinRequest(init?: Partial<JoinRequest>): JoinRequest {
  if (init === undefined) {
    return emptyJoinRequest();
  }
  return {
    invitation: init.invitation ?? "",
    secret: init.secret ?? EMPTY_BYTES,
    clusterId: init.clusterId ?? 0n,
    name: init.name ?? "",
    peerUrls: init.peerUrls ?? [],
    time: init.time ?? 0,
    publicKey: init.publicKey ?? EMPTY_BYTES,
    hosts: init.hosts ?? [],
    csr: init.csr ?? EMPTY_BYTES,
    knownFlags: init.knownFlags ?? [],
    readReplica: init.readReplica ?? false,
    release: init.release ?? "",
  };
}

function writeJoinRequest(m: JoinRequest, w: BinaryWriter): void {
  if (m.invitation.length !== 0) {
    w.byte(10);
    w.string(m.invitation);
  }
  if (m.secret.length !== 0) {
    w.byte(18);
    w.bytes(m.secret);
  }
  if (m.clusterId !== 0n) {
    w.byte(24);
    w.bigint(m.clusterId);
  }
  if (m.name.length !== 0) {
    w.byte(34);
    w.string(m.name);
  }
  for (let i = 0; i < m.peerUrls.length; i++) {
    const value = m.peerUrls[i] as string;
    w.byte(42);
    w.string(value);
  }
  if (m.time !== 0) {
    w.byte(48);
    w.int64Number(m.time);
  }
  if (m.publicKey.length !== 0) {
    w.byte(58);
    w.bytes(m.publicKey);
  }
  for (let i = 0; i < m.hosts.length; i++) {
    const value = m.hosts[i] as string;
    w.byte(66);
    w.string(value);
  }
  if (m.csr.length !== 0) {
    w.byte(74);
    w.bytes(m.csr);
  }
  for (let i = 0; i < m.knownFlags.length; i++) {
    const value = m.knownFlags[i] as string;
    w.byte(82);
    w.string(value);
  }
  if (m.readReplica) {
    w.byte(88);
    w.bool(m.readReplica);
  }
  if (m.release.length !== 0) {
    w.byte(98);
    w.string(m.release);
  }
}

function readJoinRequest(r: BinaryReader, end: number, target?: JoinRequest): JoinRequest {
  const m = target ?? emptyJoinRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.invitation = r.string();
        break;
      case 18:
        m.secret = r.bytes();
        break;
      case 24:
        m.clusterId = r.uint64();
        break;
      case 34:
        m.name = r.string();
        break;
      case 42:
        m.peerUrls.push(r.string());
        break;
      case 48:
        m.time = r.int64Number();
        break;
      case 58:
        m.publicKey = r.bytes();
        break;
      case 66:
        m.hosts.push(r.string());
        break;
      case 74:
        m.csr = r.bytes();
        break;
      case 82:
        m.knownFlags.push(r.string());
        break;
      case 88:
        m.readReplica = r.bool();
        break;
      case 98:
        m.release = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface PreflightResponse {
  header: ResponseHeader | undefined;
  /** As in JoinResponse. */
  settings: Setting[];
  /** As in InvitationCreateResponse. */
  neededFlags: string[];
  /** The new member's peer URLs, each with a scheme. */
  peerUrls: string[];
  /** The member would be added as a read replica. */
  readReplica: boolean;
}

export const PreflightResponse: MessageType<PreflightResponse> = {
  typeName: "kvorumpb.PreflightResponse",
  create: createPreflightResponse,
  write: writePreflightResponse,
  read: readPreflightResponse,
  encode: (message) => encodeWith(message, writePreflightResponse),
  decode: (bytes) => decodeWith(bytes, readPreflightResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "settings", localName: "settings", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Setting as MessageType<unknown>, enumType: undefined },
    { name: "needed_flags", localName: "neededFlags", number: 3, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "peer_urls", localName: "peerUrls", number: 4, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "read_replica", localName: "readReplica", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyPreflightResponse(): PreflightResponse {
  return {
    header: undefined,
    settings: [],
    neededFlags: [],
    peerUrls: [],
    readReplica: false,
  };
}

function createPreflightResponse(init?: Partial<PreflightResponse>): PreflightResponse {
  if (init === undefined) {
    return emptyPreflightResponse();
  }
  return {
    header: init.header,
    settings: init.settings ?? [],
    neededFlags: init.neededFlags ?? [],
    peerUrls: init.peerUrls ?? [],
    readReplica: init.readReplica ?? false,
  };
}

function writePreflightResponse(m: PreflightResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.settings.length; i++) {
    const value = m.settings[i] as Setting;
    w.byte(18);
    const mark = w.fork(0);
    writeSetting(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.neededFlags.length; i++) {
    const value = m.neededFlags[i] as string;
    w.byte(26);
    w.string(value);
  }
  for (let i = 0; i < m.peerUrls.length; i++) {
    const value = m.peerUrls[i] as string;
    w.byte(34);
    w.string(value);
  }
  if (m.readReplica) {
    w.byte(40);
    w.bool(m.readReplica);
  }
}

function readPreflightResponse(r: BinaryReader, end: number, target?: PreflightResponse): PreflightResponse {
  const m = target ?? emptyPreflightResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.settings.push(readSetting(r, r.enter()));
        r.leave();
        break;
      case 26:
        m.neededFlags.push(r.string());
        break;
      case 34:
        m.peerUrls.push(r.string());
        break;
      case 40:
        m.readReplica = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface WithdrawResponse {
  header: ResponseHeader | undefined;
}

export const WithdrawResponse: MessageType<WithdrawResponse> = {
  typeName: "kvorumpb.WithdrawResponse",
  create: createWithdrawResponse,
  write: writeWithdrawResponse,
  read: readWithdrawResponse,
  encode: (message) => encodeWith(message, writeWithdrawResponse),
  decode: (bytes) => decodeWith(bytes, readWithdrawResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyWithdrawResponse(): WithdrawResponse {
  return {
    header: undefined,
  };
}

function createWithdrawResponse(init?: Partial<WithdrawResponse>): WithdrawResponse {
  if (init === undefined) {
    return emptyWithdrawResponse();
  }
  return {
    header: init.header,
  };
}

function writeWithdrawResponse(m: WithdrawResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
}

function readWithdrawResponse(r: BinaryReader, end: number, target?: WithdrawResponse): WithdrawResponse {
  const m = target ?? emptyWithdrawResponse();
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

export interface JoinResponse {
  header: ResponseHeader | undefined;
  /** The new member's id, and all members including it. */
  memberId: bigint;
  members: Member[];
  /** Daemon flags that should be equal on all members. */
  settings: Setting[];
  /** Files that the new member needs, certificates for example. */
  files: SettingFile[];
}

export const JoinResponse: MessageType<JoinResponse> = {
  typeName: "kvorumpb.JoinResponse",
  create: createJoinResponse,
  write: writeJoinResponse,
  read: readJoinResponse,
  encode: (message) => encodeWith(message, writeJoinResponse),
  decode: (bytes) => decodeWith(bytes, readJoinResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "member_id", localName: "memberId", number: 2, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "members", localName: "members", number: 3, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Member as MessageType<unknown>, enumType: undefined },
    { name: "settings", localName: "settings", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Setting as MessageType<unknown>, enumType: undefined },
    { name: "files", localName: "files", number: 5, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: SettingFile as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyJoinResponse(): JoinResponse {
  return {
    header: undefined,
    memberId: 0n,
    members: [],
    settings: [],
    files: [],
  };
}

function createJoinResponse(init?: Partial<JoinResponse>): JoinResponse {
  if (init === undefined) {
    return emptyJoinResponse();
  }
  return {
    header: init.header,
    memberId: init.memberId ?? 0n,
    members: init.members ?? [],
    settings: init.settings ?? [],
    files: init.files ?? [],
  };
}

function writeJoinResponse(m: JoinResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.memberId !== 0n) {
    w.byte(16);
    w.bigint(m.memberId);
  }
  for (let i = 0; i < m.members.length; i++) {
    const value = m.members[i] as Member;
    w.byte(26);
    const mark = w.fork(value.peerURLs.length * 32 + value.clientURLs.length * 32 + 24);
    Member.write(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.settings.length; i++) {
    const value = m.settings[i] as Setting;
    w.byte(34);
    const mark = w.fork(0);
    writeSetting(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.files.length; i++) {
    const value = m.files[i] as SettingFile;
    w.byte(42);
    const mark = w.fork(0);
    writeSettingFile(value, w);
    w.join(mark);
  }
}

function readJoinResponse(r: BinaryReader, end: number, target?: JoinResponse): JoinResponse {
  const m = target ?? emptyJoinResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 16:
        m.memberId = r.uint64();
        break;
      case 26:
        m.members.push(Member.read(r, r.enter()));
        r.leave();
        break;
      case 34:
        m.settings.push(readSetting(r, r.enter()));
        r.leave();
        break;
      case 42:
        m.files.push(readSettingFile(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A flag of the daemon, without its dashes. */
export interface Setting {
  flag: string;
  value: string;
}

export const Setting: MessageType<Setting> = {
  typeName: "kvorumpb.Setting",
  create: createSetting,
  write: writeSetting,
  read: readSetting,
  encode: (message) => encodeWith(message, writeSetting),
  decode: (bytes) => decodeWith(bytes, readSetting),
  fields: () => [
    { name: "flag", localName: "flag", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "value", localName: "value", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptySetting(): Setting {
  return {
    flag: "",
    value: "",
  };
}

function createSetting(init?: Partial<Setting>): Setting {
  if (init === undefined) {
    return emptySetting();
  }
  return {
    flag: init.flag ?? "",
    value: init.value ?? "",
  };
}

function writeSetting(m: Setting, w: BinaryWriter): void {
  if (m.flag.length !== 0) {
    w.byte(10);
    w.string(m.flag);
  }
  if (m.value.length !== 0) {
    w.byte(18);
    w.string(m.value);
  }
}

function readSetting(r: BinaryReader, end: number, target?: Setting): Setting {
  const m = target ?? emptySetting();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.flag = r.string();
        break;
      case 18:
        m.value = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** The content of the file that a flag names. */
export interface SettingFile {
  flag: string;
  content: string;
}

export const SettingFile: MessageType<SettingFile> = {
  typeName: "kvorumpb.SettingFile",
  create: createSettingFile,
  write: writeSettingFile,
  read: readSettingFile,
  encode: (message) => encodeWith(message, writeSettingFile),
  decode: (bytes) => decodeWith(bytes, readSettingFile),
  fields: () => [
    { name: "flag", localName: "flag", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "content", localName: "content", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptySettingFile(): SettingFile {
  return {
    flag: "",
    content: "",
  };
}

function createSettingFile(init?: Partial<SettingFile>): SettingFile {
  if (init === undefined) {
    return emptySettingFile();
  }
  return {
    flag: init.flag ?? "",
    content: init.content ?? "",
  };
}

function writeSettingFile(m: SettingFile, w: BinaryWriter): void {
  if (m.flag.length !== 0) {
    w.byte(10);
    w.string(m.flag);
  }
  if (m.content.length !== 0) {
    w.byte(18);
    w.string(m.content);
  }
}

function readSettingFile(r: BinaryReader, end: number, target?: SettingFile): SettingFile {
  const m = target ?? emptySettingFile();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.flag = r.string();
        break;
      case 18:
        m.content = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** The log entry for creating an invitation or redeeming it. */
export interface InvitationChange {
  id: string;
  /** When this was requested, by the clock of the member that received the request. */
  time: number;
  /** The member that uses the invitation; 0 for a new invitation. */
  memberId: bigint;
  /** Set only for a new invitation: the SHA-256 hash of its secret, the member's name, and the expiry time. */
  secretHash: Uint8Array;
  name: string;
  expires: number;
  /** Set only for a new invitation that admits only a read replica. */
  readReplica: boolean;
}

export const InvitationChange: MessageType<InvitationChange> = {
  typeName: "kvorumpb.InvitationChange",
  create: createInvitationChange,
  write: writeInvitationChange,
  read: readInvitationChange,
  encode: (message) => encodeWith(message, writeInvitationChange),
  decode: (bytes) => decodeWith(bytes, readInvitationChange),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "time", localName: "time", number: 2, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "member_id", localName: "memberId", number: 3, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "secret_hash", localName: "secretHash", number: 4, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 5, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "expires", localName: "expires", number: 6, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "read_replica", localName: "readReplica", number: 7, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyInvitationChange(): InvitationChange {
  return {
    id: "",
    time: 0,
    memberId: 0n,
    secretHash: EMPTY_BYTES,
    name: "",
    expires: 0,
    readReplica: false,
  };
}

function createInvitationChange(init?: Partial<InvitationChange>): InvitationChange {
  if (init === undefined) {
    return emptyInvitationChange();
  }
  return {
    id: init.id ?? "",
    time: init.time ?? 0,
    memberId: init.memberId ?? 0n,
    secretHash: init.secretHash ?? EMPTY_BYTES,
    name: init.name ?? "",
    expires: init.expires ?? 0,
    readReplica: init.readReplica ?? false,
  };
}

function writeInvitationChange(m: InvitationChange, w: BinaryWriter): void {
  if (m.id.length !== 0) {
    w.byte(10);
    w.string(m.id);
  }
  if (m.time !== 0) {
    w.byte(16);
    w.int64Number(m.time);
  }
  if (m.memberId !== 0n) {
    w.byte(24);
    w.bigint(m.memberId);
  }
  if (m.secretHash.length !== 0) {
    w.byte(34);
    w.bytes(m.secretHash);
  }
  if (m.name.length !== 0) {
    w.byte(42);
    w.string(m.name);
  }
  if (m.expires !== 0) {
    w.byte(48);
    w.int64Number(m.expires);
  }
  if (m.readReplica) {
    w.byte(56);
    w.bool(m.readReplica);
  }
}

function readInvitationChange(r: BinaryReader, end: number, target?: InvitationChange): InvitationChange {
  const m = target ?? emptyInvitationChange();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.id = r.string();
        break;
      case 16:
        m.time = r.int64Number();
        break;
      case 24:
        m.memberId = r.uint64();
        break;
      case 34:
        m.secretHash = r.bytes();
        break;
      case 42:
        m.name = r.string();
        break;
      case 48:
        m.expires = r.int64Number();
        break;
      case 56:
        m.readReplica = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Invitations: {
  /** Creates an invitation for one new member. Requires the root role. */
  readonly create: ApiMethod<InvitationCreateRequest, InvitationCreateResponse>;
  /** Returns what a joining member needs to verify the cluster. Requires no authentication. */
  readonly greet: ApiMethod<GreetRequest, GreetResponse>;
  /**
   * Adds the caller as a learner and returns its startup configuration. The leader promotes it once it has
   * caught up, unless it is a read replica. Authenticated by an invitation instead of a user. A cluster that
   * requires neither user authentication nor client certificates accepts members without an invitation.
   */
  readonly join: ApiMethod<JoinRequest, JoinResponse>;
  /** Verifies a join request and returns the cluster's requirements, without changing anything. Authenticated like `Join`. */
  readonly preflight: ApiMethod<JoinRequest, PreflightResponse>;
  /** Undoes a `Join` whose member has not started, so that the invitation can be used again. Authenticated like `Join`. */
  readonly withdraw: ApiMethod<JoinRequest, WithdrawResponse>;
  /** Lists the invitations, without their secrets. Requires the root role. */
  readonly list: ApiMethod<InvitationListRequest, InvitationListResponse>;
  /** Revokes invitations, so that they admit no member. Requires the root role. */
  readonly revoke: ApiMethod<InvitationRevokeRequest, InvitationRevokeResponse>;
} = {
  create: {
    path: "/kvorumpb.Invitations/Create",
    service: "kvorumpb.Invitations",
    name: "Create",
    requestType: InvitationCreateRequest,
    responseType: InvitationCreateResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/invitation/create"],
      traffic: "admin",
      audit: {"category":"admin","name":"invitation.create","hasSecrets":true,"isInvited":false},
      isOnLearner: false,
    },
  },
  greet: {
    path: "/kvorumpb.Invitations/Greet",
    service: "kvorumpb.Invitations",
    name: "Greet",
    requestType: GreetRequest,
    responseType: GreetResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/invitation/greet"],
      traffic: "admin",
      audit: {"category":"access","name":"invitation.greet","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  join: {
    path: "/kvorumpb.Invitations/Join",
    service: "kvorumpb.Invitations",
    name: "Join",
    requestType: JoinRequest,
    responseType: JoinResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/invitation/join"],
      traffic: "admin",
      audit: {"category":"admin","name":"member.join","hasSecrets":true,"isInvited":true},
      isOnLearner: false,
    },
  },
  preflight: {
    path: "/kvorumpb.Invitations/Preflight",
    service: "kvorumpb.Invitations",
    name: "Preflight",
    requestType: JoinRequest,
    responseType: PreflightResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/invitation/preflight"],
      traffic: "admin",
      audit: {"category":"access","name":"member.preflight","hasSecrets":true,"isInvited":true},
      isOnLearner: false,
    },
  },
  withdraw: {
    path: "/kvorumpb.Invitations/Withdraw",
    service: "kvorumpb.Invitations",
    name: "Withdraw",
    requestType: JoinRequest,
    responseType: WithdrawResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/invitation/withdraw"],
      traffic: "admin",
      audit: {"category":"admin","name":"member.withdraw","hasSecrets":true,"isInvited":true},
      isOnLearner: false,
    },
  },
  list: {
    path: "/kvorumpb.Invitations/List",
    service: "kvorumpb.Invitations",
    name: "List",
    requestType: InvitationListRequest,
    responseType: InvitationListResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/invitation/list"],
      traffic: "admin",
      audit: {"category":"access","name":"invitation.list","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  revoke: {
    path: "/kvorumpb.Invitations/Revoke",
    service: "kvorumpb.Invitations",
    name: "Revoke",
    requestType: InvitationRevokeRequest,
    responseType: InvitationRevokeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/invitation/revoke"],
      traffic: "admin",
      audit: {"category":"admin","name":"invitation.revoke","hasSecrets":true,"isInvited":false},
      isOnLearner: false,
    },
  },
};
