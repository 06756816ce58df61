// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Certificates that the cluster issues itself. A signer is a member that holds the key of a trusted CA.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { ResponseHeader } from "./rpc.ts";

export interface CertificateIssueRequest {
  /** Becomes the certificate's common name. */
  user: string;
  /** A PKCS #10 certificate signing request in DER. Only its public key is used. */
  csr: Uint8Array;
  /** Seconds until the certificate expires; 0 for a year. It never outlives the CA. */
  ttl: number;
}

export const CertificateIssueRequest: MessageType<CertificateIssueRequest> = {
  typeName: "kvorumpb.CertificateIssueRequest",
  create: createCertificateIssueRequest,
  write: writeCertificateIssueRequest,
  read: readCertificateIssueRequest,
  encode: (message) => encodeWith(message, writeCertificateIssueRequest),
  decode: (bytes) => decodeWith(bytes, readCertificateIssueRequest),
  fields: () => [
    { name: "user", localName: "user", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "csr", localName: "csr", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "ttl", localName: "ttl", number: 3, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyCertificateIssueRequest(): CertificateIssueRequest {
  return {
    user: "",
    csr: EMPTY_BYTES,
    ttl: 0,
  };
}

function createCertificateIssueRequest(init?: Partial<CertificateIssueRequest>): CertificateIssueRequest {
  if (init === undefined) {
    return emptyCertificateIssueRequest();
  }
  return {
    user: init.user ?? "",
    csr: init.csr ?? EMPTY_BYTES,
    ttl: init.ttl ?? 0,
  };
}

function writeCertificateIssueRequest(m: CertificateIssueRequest, w: BinaryWriter): void {
  if (m.user.length !== 0) {
    w.byte(10);
    w.string(m.user);
  }
  if (m.csr.length !== 0) {
    w.byte(18);
    w.bytes(m.csr);
  }
  if (m.ttl !== 0) {
    w.byte(24);
    w.int64Number(m.ttl);
  }
}

function readCertificateIssueRequest(r: BinaryReader, end: number, target?: CertificateIssueRequest): CertificateIssueRequest {
  const m = target ?? emptyCertificateIssueRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.user = r.string();
        break;
      case 18:
        m.csr = r.bytes();
        break;
      case 24:
        m.ttl = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface MemberCertificateRequest {
  /** The member's name, which becomes the certificate's common name. */
  name: string;
  /** The addresses and DNS names that the certificate is valid for. */
  hosts: string[];
  /** As in CertificateIssueRequest. */
  csr: Uint8Array;
  ttl: number;
}

export const MemberCertificateRequest: MessageType<MemberCertificateRequest> = {
  typeName: "kvorumpb.MemberCertificateRequest",
  create: createMemberCertificateRequest,
  write: writeMemberCertificateRequest,
  read: readMemberCertificateRequest,
  encode: (message) => encodeWith(message, writeMemberCertificateRequest),
  decode: (bytes) => decodeWith(bytes, readMemberCertificateRequest),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "hosts", localName: "hosts", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "csr", localName: "csr", number: 3, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "ttl", localName: "ttl", number: 4, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyMemberCertificateRequest(): MemberCertificateRequest {
  return {
    name: "",
    hosts: [],
    csr: EMPTY_BYTES,
    ttl: 0,
  };
}

function createMemberCertificateRequest(init?: Partial<MemberCertificateRequest>): MemberCertificateRequest {
  if (init === undefined) {
    return emptyMemberCertificateRequest();
  }
  return {
    name: init.name ?? "",
    hosts: init.hosts ?? [],
    csr: init.csr ?? EMPTY_BYTES,
    ttl: init.ttl ?? 0,
  };
}

function writeMemberCertificateRequest(m: MemberCertificateRequest, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.string(m.name);
  }
  for (let i = 0; i < m.hosts.length; i++) {
    const value = m.hosts[i] as string;
    w.byte(18);
    w.string(value);
  }
  if (m.csr.length !== 0) {
    w.byte(26);
    w.bytes(m.csr);
  }
  if (m.ttl !== 0) {
    w.byte(32);
    w.int64Number(m.ttl);
  }
}

function readMemberCertificateRequest(r: BinaryReader, end: number, target?: MemberCertificateRequest): MemberCertificateRequest {
  const m = target ?? emptyMemberCertificateRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.string();
        break;
      case 18:
        m.hosts.push(r.string());
        break;
      case 26:
        m.csr = r.bytes();
        break;
      case 32:
        m.ttl = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface CertificateIssueResponse {
  header: ResponseHeader | undefined;
  certificate: string;
  /** The CAs that the client should trust. */
  trustedCas: string;
  expires: number;
}

export const CertificateIssueResponse: MessageType<CertificateIssueResponse> = {
  typeName: "kvorumpb.CertificateIssueResponse",
  create: createCertificateIssueResponse,
  write: writeCertificateIssueResponse,
  read: readCertificateIssueResponse,
  encode: (message) => encodeWith(message, writeCertificateIssueResponse),
  decode: (bytes) => decodeWith(bytes, readCertificateIssueResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "certificate", localName: "certificate", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "trusted_cas", localName: "trustedCas", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "expires", localName: "expires", number: 4, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyCertificateIssueResponse(): CertificateIssueResponse {
  return {
    header: undefined,
    certificate: "",
    trustedCas: "",
    expires: 0,
  };
}

function createCertificateIssueResponse(init?: Partial<CertificateIssueResponse>): CertificateIssueResponse {
  if (init === undefined) {
    return emptyCertificateIssueResponse();
  }
  return {
    header: init.header,
    certificate: init.certificate ?? "",
    trustedCas: init.trustedCas ?? "",
    expires: init.expires ?? 0,
  };
}

function writeCertificateIssueResponse(m: CertificateIssueResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.certificate.length !== 0) {
    w.byte(18);
    w.string(m.certificate);
  }
  if (m.trustedCas.length !== 0) {
    w.byte(26);
    w.string(m.trustedCas);
  }
  if (m.expires !== 0) {
    w.byte(32);
    w.int64Number(m.expires);
  }
}

function readCertificateIssueResponse(r: BinaryReader, end: number, target?: CertificateIssueResponse): CertificateIssueResponse {
  const m = target ?? emptyCertificateIssueResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.certificate = r.string();
        break;
      case 26:
        m.trustedCas = r.string();
        break;
      case 32:
        m.expires = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface AddSignerRequest {
  memberId: bigint;
}

export const AddSignerRequest: MessageType<AddSignerRequest> = {
  typeName: "kvorumpb.AddSignerRequest",
  create: createAddSignerRequest,
  write: writeAddSignerRequest,
  read: readAddSignerRequest,
  encode: (message) => encodeWith(message, writeAddSignerRequest),
  decode: (bytes) => decodeWith(bytes, readAddSignerRequest),
  fields: () => [
    { name: "member_id", localName: "memberId", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyAddSignerRequest(): AddSignerRequest {
  return {
    memberId: 0n,
  };
}

function createAddSignerRequest(init?: Partial<AddSignerRequest>): AddSignerRequest {
  if (init === undefined) {
    return emptyAddSignerRequest();
  }
  return {
    memberId: init.memberId ?? 0n,
  };
}

function writeAddSignerRequest(m: AddSignerRequest, w: BinaryWriter): void {
  if (m.memberId !== 0n) {
    w.byte(8);
    w.bigint(m.memberId);
  }
}

function readAddSignerRequest(r: BinaryReader, end: number, target?: AddSignerRequest): AddSignerRequest {
  const m = target ?? emptyAddSignerRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.memberId = r.uint64();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface AddSignerResponse {
  header: ResponseHeader | undefined;
  /** False if the member was already a signer. */
  changed: boolean;
}

export const AddSignerResponse: MessageType<AddSignerResponse> = {
  typeName: "kvorumpb.AddSignerResponse",
  create: createAddSignerResponse,
  write: writeAddSignerResponse,
  read: readAddSignerResponse,
  encode: (message) => encodeWith(message, writeAddSignerResponse),
  decode: (bytes) => decodeWith(bytes, readAddSignerResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "changed", localName: "changed", number: 2, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyAddSignerResponse(): AddSignerResponse {
  return {
    header: undefined,
    changed: false,
  };
}

function createAddSignerResponse(init?: Partial<AddSignerResponse>): AddSignerResponse {
  if (init === undefined) {
    return emptyAddSignerResponse();
  }
  return {
    header: init.header,
    changed: init.changed ?? false,
  };
}

function writeAddSignerResponse(m: AddSignerResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.changed) {
    w.byte(16);
    w.bool(m.changed);
  }
}

function readAddSignerResponse(r: BinaryReader, end: number, target?: AddSignerResponse): AddSignerResponse {
  const m = target ?? emptyAddSignerResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 16:
        m.changed = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RotateCaRequest {
  /**
   * False: introduce a new CA, and move the members to it while the old one stays trusted. True: stop trusting the old
   * CA, and close the client connections that use it. Neither changes anything once its goal is reached.
   */
  finish: boolean;
  /**
   * The members that receive the new CA key, besides the responding member. Empty for the current signers. Read only
   * when a rotation starts.
   */
  signers: bigint[];
}

export const RotateCaRequest: MessageType<RotateCaRequest> = {
  typeName: "kvorumpb.RotateCaRequest",
  create: createRotateCaRequest,
  write: writeRotateCaRequest,
  read: readRotateCaRequest,
  encode: (message) => encodeWith(message, writeRotateCaRequest),
  decode: (bytes) => decodeWith(bytes, readRotateCaRequest),
  fields: () => [
    { name: "finish", localName: "finish", number: 1, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "signers", localName: "signers", number: 2, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRotateCaRequest(): RotateCaRequest {
  return {
    finish: false,
    signers: [],
  };
}

function createRotateCaRequest(init?: Partial<RotateCaRequest>): RotateCaRequest {
  if (init === undefined) {
    return emptyRotateCaRequest();
  }
  return {
    finish: init.finish ?? false,
    signers: init.signers ?? [],
  };
}

function writeRotateCaRequest(m: RotateCaRequest, w: BinaryWriter): void {
  if (m.finish) {
    w.byte(8);
    w.bool(m.finish);
  }
  if (m.signers.length !== 0) {
    w.byte(18);
    const mark = w.fork(m.signers.length);
    for (const value of m.signers) {
      w.bigint(value);
    }
    w.join(mark);
  }
}

function readRotateCaRequest(r: BinaryReader, end: number, target?: RotateCaRequest): RotateCaRequest {
  const m = target ?? emptyRotateCaRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.finish = r.bool();
        break;
      case 16:
        m.signers.push(r.uint64());
        break;
      case 18: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.signers.push(r.uint64());
        }
        r.expectEnd(last);
        break;
      }
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RotateCaResponse {
  header: ResponseHeader | undefined;
  /** A `RotationPhase` of pki-details.ts. */
  phase: string;
  /** The members that hold up the rotation. */
  waitingFor: BlockingMember[];
  /** False if the request found nothing to do. */
  changed: boolean;
  /**
   * True if the old CA signed the new one, so that clients that trust only the old CA accept the members' new
   * certificates. Otherwise members keep their certificates until the rotation finishes or they are due for renewal.
   */
  isCrossSigned: boolean;
}

export const RotateCaResponse: MessageType<RotateCaResponse> = {
  typeName: "kvorumpb.RotateCaResponse",
  create: createRotateCaResponse,
  write: writeRotateCaResponse,
  read: readRotateCaResponse,
  encode: (message) => encodeWith(message, writeRotateCaResponse),
  decode: (bytes) => decodeWith(bytes, readRotateCaResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "phase", localName: "phase", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "waiting_for", localName: "waitingFor", number: 3, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: BlockingMember as MessageType<unknown>, enumType: undefined },
    { name: "changed", localName: "changed", number: 4, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_cross_signed", localName: "isCrossSigned", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRotateCaResponse(): RotateCaResponse {
  return {
    header: undefined,
    phase: "",
    waitingFor: [],
    changed: false,
    isCrossSigned: false,
  };
}

function createRotateCaResponse(init?: Partial<RotateCaResponse>): RotateCaResponse {
  if (init === undefined) {
    return emptyRotateCaResponse();
  }
  return {
    header: init.header,
    phase: init.phase ?? "",
    waitingFor: init.waitingFor ?? [],
    changed: init.changed ?? false,
    isCrossSigned: init.isCrossSigned ?? false,
  };
}

function writeRotateCaResponse(m: RotateCaResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.phase.length !== 0) {
    w.byte(18);
    w.string(m.phase);
  }
  for (let i = 0; i < m.waitingFor.length; i++) {
    const value = m.waitingFor[i] as BlockingMember;
    w.byte(26);
    const mark = w.fork(0);
    writeBlockingMember(value, w);
    w.join(mark);
  }
  if (m.changed) {
    w.byte(32);
    w.bool(m.changed);
  }
  if (m.isCrossSigned) {
    w.byte(40);
    w.bool(m.isCrossSigned);
  }
}

function readRotateCaResponse(r: BinaryReader, end: number, target?: RotateCaResponse): RotateCaResponse {
  const m = target ?? emptyRotateCaResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.phase = r.string();
        break;
      case 26:
        m.waitingFor.push(readBlockingMember(r, r.enter()));
        r.leave();
        break;
      case 32:
        m.changed = r.bool();
        break;
      case 40:
        m.isCrossSigned = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface BlockingMember {
  memberId: bigint;
  name: string;
  reason: string;
}

export const BlockingMember: MessageType<BlockingMember> = {
  typeName: "kvorumpb.BlockingMember",
  create: createBlockingMember,
  write: writeBlockingMember,
  read: readBlockingMember,
  encode: (message) => encodeWith(message, writeBlockingMember),
  decode: (bytes) => decodeWith(bytes, readBlockingMember),
  fields: () => [
    { name: "member_id", localName: "memberId", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "name", localName: "name", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "reason", localName: "reason", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBlockingMember(): BlockingMember {
  return {
    memberId: 0n,
    name: "",
    reason: "",
  };
}

function createBlockingMember(init?: Partial<BlockingMember>): BlockingMember {
  if (init === undefined) {
    return emptyBlockingMember();
  }
  return {
    memberId: init.memberId ?? 0n,
    name: init.name ?? "",
    reason: init.reason ?? "",
  };
}

function writeBlockingMember(m: BlockingMember, w: BinaryWriter): void {
  if (m.memberId !== 0n) {
    w.byte(8);
    w.bigint(m.memberId);
  }
  if (m.name.length !== 0) {
    w.byte(18);
    w.string(m.name);
  }
  if (m.reason.length !== 0) {
    w.byte(26);
    w.string(m.reason);
  }
}

function readBlockingMember(r: BinaryReader, end: number, target?: BlockingMember): BlockingMember {
  const m = target ?? emptyBlockingMember();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.memberId = r.uint64();
        break;
      case 18:
        m.name = r.string();
        break;
      case 26:
        m.reason = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ChangeNamesRequest {
  /** Host names, which may start with "*.", and IP addresses. */
  add: string[];
  remove: string[];
}

export const ChangeNamesRequest: MessageType<ChangeNamesRequest> = {
  typeName: "kvorumpb.ChangeNamesRequest",
  create: createChangeNamesRequest,
  write: writeChangeNamesRequest,
  read: readChangeNamesRequest,
  encode: (message) => encodeWith(message, writeChangeNamesRequest),
  decode: (bytes) => decodeWith(bytes, readChangeNamesRequest),
  fields: () => [
    { name: "add", localName: "add", number: 1, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "remove", localName: "remove", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyChangeNamesRequest(): ChangeNamesRequest {
  return {
    add: [],
    remove: [],
  };
}

function createChangeNamesRequest(init?: Partial<ChangeNamesRequest>): ChangeNamesRequest {
  if (init === undefined) {
    return emptyChangeNamesRequest();
  }
  return {
    add: init.add ?? [],
    remove: init.remove ?? [],
  };
}

function writeChangeNamesRequest(m: ChangeNamesRequest, w: BinaryWriter): void {
  for (let i = 0; i < m.add.length; i++) {
    const value = m.add[i] as string;
    w.byte(10);
    w.string(value);
  }
  for (let i = 0; i < m.remove.length; i++) {
    const value = m.remove[i] as string;
    w.byte(18);
    w.string(value);
  }
}

function readChangeNamesRequest(r: BinaryReader, end: number, target?: ChangeNamesRequest): ChangeNamesRequest {
  const m = target ?? emptyChangeNamesRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.add.push(r.string());
        break;
      case 18:
        m.remove.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ChangeNamesResponse {
  header: ResponseHeader | undefined;
  /** The shared names after the change. */
  names: string[];
  changed: boolean;
}

export const ChangeNamesResponse: MessageType<ChangeNamesResponse> = {
  typeName: "kvorumpb.ChangeNamesResponse",
  create: createChangeNamesResponse,
  write: writeChangeNamesResponse,
  read: readChangeNamesResponse,
  encode: (message) => encodeWith(message, writeChangeNamesResponse),
  decode: (bytes) => decodeWith(bytes, readChangeNamesResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "names", localName: "names", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "changed", localName: "changed", number: 3, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyChangeNamesResponse(): ChangeNamesResponse {
  return {
    header: undefined,
    names: [],
    changed: false,
  };
}

function createChangeNamesResponse(init?: Partial<ChangeNamesResponse>): ChangeNamesResponse {
  if (init === undefined) {
    return emptyChangeNamesResponse();
  }
  return {
    header: init.header,
    names: init.names ?? [],
    changed: init.changed ?? false,
  };
}

function writeChangeNamesResponse(m: ChangeNamesResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.names.length; i++) {
    const value = m.names[i] as string;
    w.byte(18);
    w.string(value);
  }
  if (m.changed) {
    w.byte(24);
    w.bool(m.changed);
  }
}

function readChangeNamesResponse(r: BinaryReader, end: number, target?: ChangeNamesResponse): ChangeNamesResponse {
  const m = target ?? emptyChangeNamesResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.names.push(r.string());
        break;
      case 24:
        m.changed = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface SaveCaRequest {
  /** The age public keys to encrypt to. */
  recipients: string[];
}

export const SaveCaRequest: MessageType<SaveCaRequest> = {
  typeName: "kvorumpb.SaveCaRequest",
  create: createSaveCaRequest,
  write: writeSaveCaRequest,
  read: readSaveCaRequest,
  encode: (message) => encodeWith(message, writeSaveCaRequest),
  decode: (bytes) => decodeWith(bytes, readSaveCaRequest),
  fields: () => [
    { name: "recipients", localName: "recipients", number: 1, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptySaveCaRequest(): SaveCaRequest {
  return {
    recipients: [],
  };
}

function createSaveCaRequest(init?: Partial<SaveCaRequest>): SaveCaRequest {
  if (init === undefined) {
    return emptySaveCaRequest();
  }
  return {
    recipients: init.recipients ?? [],
  };
}

function writeSaveCaRequest(m: SaveCaRequest, w: BinaryWriter): void {
  for (let i = 0; i < m.recipients.length; i++) {
    const value = m.recipients[i] as string;
    w.byte(10);
    w.string(value);
  }
}

function readSaveCaRequest(r: BinaryReader, end: number, target?: SaveCaRequest): SaveCaRequest {
  const m = target ?? emptySaveCaRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.recipients.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface SaveCaResponse {
  header: ResponseHeader | undefined;
  /** The CA keys, the trusted CAs and the CRLs, encrypted with age. */
  file: Uint8Array;
  /** The SHA-256 fingerprint of the newest CA, in hexadecimal. */
  ca: string;
}

export const SaveCaResponse: MessageType<SaveCaResponse> = {
  typeName: "kvorumpb.SaveCaResponse",
  create: createSaveCaResponse,
  write: writeSaveCaResponse,
  read: readSaveCaResponse,
  encode: (message) => encodeWith(message, writeSaveCaResponse),
  decode: (bytes) => decodeWith(bytes, readSaveCaResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "file", localName: "file", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "ca", localName: "ca", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptySaveCaResponse(): SaveCaResponse {
  return {
    header: undefined,
    file: EMPTY_BYTES,
    ca: "",
  };
}

function createSaveCaResponse(init?: Partial<SaveCaResponse>): SaveCaResponse {
  if (init === undefined) {
    return emptySaveCaResponse();
  }
  return {
    header: init.header,
    file: init.file ?? EMPTY_BYTES,
    ca: init.ca ?? "",
  };
}

function writeSaveCaResponse(m: SaveCaResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.file.length !== 0) {
    w.byte(18);
    w.bytes(m.file);
  }
  if (m.ca.length !== 0) {
    w.byte(26);
    w.string(m.ca);
  }
}

function readSaveCaResponse(r: BinaryReader, end: number, target?: SaveCaResponse): SaveCaResponse {
  const m = target ?? emptySaveCaResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.file = r.bytes();
        break;
      case 26:
        m.ca = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface TrustRequest {
}

export const TrustRequest: MessageType<TrustRequest> = {
  typeName: "kvorumpb.TrustRequest",
  create: createTrustRequest,
  write: writeTrustRequest,
  read: readTrustRequest,
  encode: (message) => encodeWith(message, writeTrustRequest),
  decode: (bytes) => decodeWith(bytes, readTrustRequest),
  fields: () => [
  ],
};

function createTrustRequest(): TrustRequest {
  return {};
}

function writeTrustRequest(_m: TrustRequest, _w: BinaryWriter): void {
}

function readTrustRequest(r: BinaryReader, end: number, target?: TrustRequest): TrustRequest {
  const m = target ?? createTrustRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface TrustResponse {
  header: ResponseHeader | undefined;
  trustedCas: string;
  /**
   * Clients with a certificate of a retiring CA that are connected, or have connected since the rotation began and have
   * not been seen with a new certificate since. The list is lost when the member restarts.
   */
  staleClients: StaleClient[];
  /** Clients whose latest connection during the rotation used another CA. Other members may still list them as stale. */
  renewedClients: StaleClient[];
  /**
   * In the TLS mode "allowed", the hosts that have connected without TLS since the member started. They have no name.
   * Since 0.7.0.
   */
  plaintextClients: StaleClient[];
}

export const TrustResponse: MessageType<TrustResponse> = {
  typeName: "kvorumpb.TrustResponse",
  create: createTrustResponse,
  write: writeTrustResponse,
  read: readTrustResponse,
  encode: (message) => encodeWith(message, writeTrustResponse),
  decode: (bytes) => decodeWith(bytes, readTrustResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "trusted_cas", localName: "trustedCas", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "stale_clients", localName: "staleClients", number: 3, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: StaleClient as MessageType<unknown>, enumType: undefined },
    { name: "renewed_clients", localName: "renewedClients", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: StaleClient as MessageType<unknown>, enumType: undefined },
    { name: "plaintext_clients", localName: "plaintextClients", number: 5, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: StaleClient as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyTrustResponse(): TrustResponse {
  return {
    header: undefined,
    trustedCas: "",
    staleClients: [],
    renewedClients: [],
    plaintextClients: [],
  };
}

function createTrustResponse(init?: Partial<TrustResponse>): TrustResponse {
  if (init === undefined) {
    return emptyTrustResponse();
  }
  return {
    header: init.header,
    trustedCas: init.trustedCas ?? "",
    staleClients: init.staleClients ?? [],
    renewedClients: init.renewedClients ?? [],
    plaintextClients: init.plaintextClients ?? [],
  };
}

function writeTrustResponse(m: TrustResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.trustedCas.length !== 0) {
    w.byte(18);
    w.string(m.trustedCas);
  }
  for (let i = 0; i < m.staleClients.length; i++) {
    const value = m.staleClients[i] as StaleClient;
    w.byte(26);
    const mark = w.fork(0);
    writeStaleClient(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.renewedClients.length; i++) {
    const value = m.renewedClients[i] as StaleClient;
    w.byte(34);
    const mark = w.fork(0);
    writeStaleClient(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.plaintextClients.length; i++) {
    const value = m.plaintextClients[i] as StaleClient;
    w.byte(42);
    const mark = w.fork(0);
    writeStaleClient(value, w);
    w.join(mark);
  }
}

function readTrustResponse(r: BinaryReader, end: number, target?: TrustResponse): TrustResponse {
  const m = target ?? emptyTrustResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.trustedCas = r.string();
        break;
      case 26:
        m.staleClients.push(readStaleClient(r, r.enter()));
        r.leave();
        break;
      case 34:
        m.renewedClients.push(readStaleClient(r, r.enter()));
        r.leave();
        break;
      case 42:
        m.plaintextClients.push(readStaleClient(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface StaleClient {
  /** The certificate's common name. */
  name: string;
  /** The client's IP address. */
  address: string;
  isConnected: boolean;
  lastSeen: number;
}

export const StaleClient: MessageType<StaleClient> = {
  typeName: "kvorumpb.StaleClient",
  create: createStaleClient,
  write: writeStaleClient,
  read: readStaleClient,
  encode: (message) => encodeWith(message, writeStaleClient),
  decode: (bytes) => decodeWith(bytes, readStaleClient),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "address", localName: "address", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_connected", localName: "isConnected", number: 3, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "last_seen", localName: "lastSeen", number: 4, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyStaleClient(): StaleClient {
  return {
    name: "",
    address: "",
    isConnected: false,
    lastSeen: 0,
  };
}

function createStaleClient(init?: Partial<StaleClient>): StaleClient {
  if (init === undefined) {
    return emptyStaleClient();
  }
  return {
    name: init.name ?? "",
    address: init.address ?? "",
    isConnected: init.isConnected ?? false,
    lastSeen: init.lastSeen ?? 0,
  };
}

function writeStaleClient(m: StaleClient, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.string(m.name);
  }
  if (m.address.length !== 0) {
    w.byte(18);
    w.string(m.address);
  }
  if (m.isConnected) {
    w.byte(24);
    w.bool(m.isConnected);
  }
  if (m.lastSeen !== 0) {
    w.byte(32);
    w.int64Number(m.lastSeen);
  }
}

function readStaleClient(r: BinaryReader, end: number, target?: StaleClient): StaleClient {
  const m = target ?? emptyStaleClient();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.string();
        break;
      case 18:
        m.address = r.string();
        break;
      case 24:
        m.isConnected = r.bool();
        break;
      case 32:
        m.lastSeen = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Certificates: {
  /** Signs a client certificate for a user. The responding member must be a signer. */
  readonly issue: ApiMethod<CertificateIssueRequest, CertificateIssueResponse>;
  /**
   * Signs a certificate for both ports of a member that keeps it outside its data directory. It names no member ID, is
   * not renewed, and is nobody's user. The responding member must be a signer.
   */
  readonly issueMember: ApiMethod<MemberCertificateRequest, CertificateIssueResponse>;
  /** Sends the CA key to another member. The responding member must be a signer. */
  readonly addSigner: ApiMethod<AddSignerRequest, AddSignerResponse>;
  /**
   * Advances a CA rotation as far as it can, and starts one if none is in progress and `finish` is false. Repeat the
   * request until `waiting_for` is empty.
   */
  readonly rotateCa: ApiMethod<RotateCaRequest, RotateCaResponse>;
  /**
   * Changes the shared names, which every member serves to clients. The responding member must be a signer. It reissues
   * the certificates in the background, unless it is the only member. Since 0.7.0.
   */
  readonly changeNames: ApiMethod<ChangeNamesRequest, ChangeNamesResponse>;
  /** Returns a CA backup for `kvorum init --restore`. The responding member must be a signer. Since 0.6.0. */
  readonly saveCa: ApiMethod<SaveCaRequest, SaveCaResponse>;
  /**
   * Returns the CAs that clients should trust, and the clients of the responding member that still use a CA that is
   * being retired.
   */
  readonly trust: ApiMethod<TrustRequest, TrustResponse>;
} = {
  issue: {
    path: "/kvorumpb.Certificates/Issue",
    service: "kvorumpb.Certificates",
    name: "Issue",
    requestType: CertificateIssueRequest,
    responseType: CertificateIssueResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/cert/issue"],
      traffic: "admin",
      audit: {"category":"admin","name":"cert.issue","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  issueMember: {
    path: "/kvorumpb.Certificates/IssueMember",
    service: "kvorumpb.Certificates",
    name: "IssueMember",
    requestType: MemberCertificateRequest,
    responseType: CertificateIssueResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/cert/issue-member"],
      traffic: "admin",
      audit: {"category":"admin","name":"cert.issue-member","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  addSigner: {
    path: "/kvorumpb.Certificates/AddSigner",
    service: "kvorumpb.Certificates",
    name: "AddSigner",
    requestType: AddSignerRequest,
    responseType: AddSignerResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/cert/add-signer"],
      traffic: "admin",
      audit: {"category":"admin","name":"cert.add-signer","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  rotateCa: {
    path: "/kvorumpb.Certificates/RotateCa",
    service: "kvorumpb.Certificates",
    name: "RotateCa",
    requestType: RotateCaRequest,
    responseType: RotateCaResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/cert/rotate-ca"],
      traffic: "admin",
      audit: {"category":"admin","name":"cert.rotate-ca","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  changeNames: {
    path: "/kvorumpb.Certificates/ChangeNames",
    service: "kvorumpb.Certificates",
    name: "ChangeNames",
    requestType: ChangeNamesRequest,
    responseType: ChangeNamesResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/cert/change-names"],
      traffic: "admin",
      audit: {"category":"admin","name":"cert.change-names","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  saveCa: {
    path: "/kvorumpb.Certificates/SaveCa",
    service: "kvorumpb.Certificates",
    name: "SaveCa",
    requestType: SaveCaRequest,
    responseType: SaveCaResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/cert/save-ca"],
      traffic: "admin",
      audit: {"category":"admin","name":"cert.save-ca","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  trust: {
    path: "/kvorumpb.Certificates/Trust",
    service: "kvorumpb.Certificates",
    name: "Trust",
    requestType: TrustRequest,
    responseType: TrustResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/cert/trust"],
      traffic: "admin",
      audit: {"category":"access","name":"cert.trust","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
