// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// The messages of a live restore, which the Backup service performs.
import type { MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { Permission } from "./auth.ts";
import { ResponseHeader } from "./rpc.ts";

/**
 * The steps are begin, one chunk for each part of the file in any order, prepare, and commit. A request without a step
 * returns the state. The file is replicated through the log, and only commit changes the cluster's contents.
 */
export interface RestoreRequest {
  /** Chosen at random by the client: 16 hexadecimal digits. */
  id: string;
  begin: RestoreBegin | undefined;
  chunk: RestoreChunk | undefined;
  /** Makes each member build a store from the file. */
  prepare: boolean;
  commit: RestoreCommit | undefined;
  abort: boolean;
  /** Only members send this. */
  prepared: RestorePrepared | undefined;
  /** Only members send this, with `abort`. Release 0.3.0 ignores it. */
  abortReason: string;
  /** Not a step. Release 0.3.0 ignores it. */
  preview: RestorePreview | undefined;
}

export const RestoreRequest: MessageType<RestoreRequest> = {
  typeName: "kvorumpb.RestoreRequest",
  create: createRestoreRequest,
  write: writeRestoreRequest,
  read: readRestoreRequest,
  encode: (message) => encodeWith(message, writeRestoreRequest),
  decode: (bytes) => decodeWith(bytes, readRestoreRequest),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "begin", localName: "begin", number: 2, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestoreBegin as MessageType<unknown>, enumType: undefined },
    { name: "chunk", localName: "chunk", number: 3, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestoreChunk as MessageType<unknown>, enumType: undefined },
    { name: "prepare", localName: "prepare", number: 4, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "commit", localName: "commit", number: 5, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestoreCommit as MessageType<unknown>, enumType: undefined },
    { name: "abort", localName: "abort", number: 6, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "prepared", localName: "prepared", number: 7, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestorePrepared as MessageType<unknown>, enumType: undefined },
    { name: "abort_reason", localName: "abortReason", number: 8, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "preview", localName: "preview", number: 9, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestorePreview as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyRestoreRequest(): RestoreRequest {
  return {
    id: "",
    begin: undefined,
    chunk: undefined,
    prepare: false,
    commit: undefined,
    abort: false,
    prepared: undefined,
    abortReason: "",
    preview: undefined,
  };
}

function createRestoreRequest(init?: Partial<RestoreRequest>): RestoreRequest {
  if (init === undefined) {
    return emptyRestoreRequest();
  }
  return {
    id: init.id ?? "",
    begin: init.begin,
    chunk: init.chunk,
    prepare: init.prepare ?? false,
    commit: init.commit,
    abort: init.abort ?? false,
    prepared: init.prepared,
    abortReason: init.abortReason ?? "",
    preview: init.preview,
  };
}

function writeRestoreRequest(m: RestoreRequest, w: BinaryWriter): void {
  if (m.id.length !== 0) {
    w.byte(10);
    w.string(m.id);
  }
  if (m.begin !== undefined) {
    w.byte(18);
    const mark = w.fork(0);
    writeRestoreBegin(m.begin, w);
    w.join(mark);
  }
  if (m.chunk !== undefined) {
    w.byte(26);
    const mark = w.fork(m.chunk.data.length + 24);
    writeRestoreChunk(m.chunk, w);
    w.join(mark);
  }
  if (m.prepare) {
    w.byte(32);
    w.bool(m.prepare);
  }
  if (m.commit !== undefined) {
    w.byte(42);
    const mark = w.fork(0);
    writeRestoreCommit(m.commit, w);
    w.join(mark);
  }
  if (m.abort) {
    w.byte(48);
    w.bool(m.abort);
  }
  if (m.prepared !== undefined) {
    w.byte(58);
    const mark = w.fork(0);
    writeRestorePrepared(m.prepared, w);
    w.join(mark);
  }
  if (m.abortReason.length !== 0) {
    w.byte(66);
    w.string(m.abortReason);
  }
  if (m.preview !== undefined) {
    w.byte(74);
    const mark = w.fork(0);
    writeRestorePreview(m.preview, w);
    w.join(mark);
  }
}

function readRestoreRequest(r: BinaryReader, end: number, target?: RestoreRequest): RestoreRequest {
  const m = target ?? emptyRestoreRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.id = r.string();
        break;
      case 18:
        m.begin = readRestoreBegin(r, r.enter(), m.begin);
        r.leave();
        break;
      case 26:
        m.chunk = readRestoreChunk(r, r.enter(), m.chunk);
        r.leave();
        break;
      case 32:
        m.prepare = r.bool();
        break;
      case 42:
        m.commit = readRestoreCommit(r, r.enter(), m.commit);
        r.leave();
        break;
      case 48:
        m.abort = r.bool();
        break;
      case 58:
        m.prepared = readRestorePrepared(r, r.enter(), m.prepared);
        r.leave();
        break;
      case 66:
        m.abortReason = r.string();
        break;
      case 74:
        m.preview = readRestorePreview(r, r.enter(), m.preview);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Asks for RestoreResponse.contents. */
export interface RestorePreview {
  /** Unless this is 0, the members' disks are checked as for RestoreBegin. */
  totalBytes: number;
}

export const RestorePreview: MessageType<RestorePreview> = {
  typeName: "kvorumpb.RestorePreview",
  create: createRestorePreview,
  write: writeRestorePreview,
  read: readRestorePreview,
  encode: (message) => encodeWith(message, writeRestorePreview),
  decode: (bytes) => decodeWith(bytes, readRestorePreview),
  fields: () => [
    { name: "total_bytes", localName: "totalBytes", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestorePreview(): RestorePreview {
  return {
    totalBytes: 0,
  };
}

function createRestorePreview(init?: Partial<RestorePreview>): RestorePreview {
  if (init === undefined) {
    return emptyRestorePreview();
  }
  return {
    totalBytes: init.totalBytes ?? 0,
  };
}

function writeRestorePreview(m: RestorePreview, w: BinaryWriter): void {
  if (m.totalBytes !== 0) {
    w.byte(8);
    w.uint64Number(m.totalBytes);
  }
}

function readRestorePreview(r: BinaryReader, end: number, target?: RestorePreview): RestorePreview {
  const m = target ?? emptyRestorePreview();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.totalBytes = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Aborts any other restore that is in progress. */
export interface RestoreBegin {
  /** The size of a snapshot file, which must end with its digest. */
  totalBytes: number;
  /** Set by the member. */
  chunkBytes: number;
}

export const RestoreBegin: MessageType<RestoreBegin> = {
  typeName: "kvorumpb.RestoreBegin",
  create: createRestoreBegin,
  write: writeRestoreBegin,
  read: readRestoreBegin,
  encode: (message) => encodeWith(message, writeRestoreBegin),
  decode: (bytes) => decodeWith(bytes, readRestoreBegin),
  fields: () => [
    { name: "total_bytes", localName: "totalBytes", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "chunk_bytes", localName: "chunkBytes", number: 2, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestoreBegin(): RestoreBegin {
  return {
    totalBytes: 0,
    chunkBytes: 0,
  };
}

function createRestoreBegin(init?: Partial<RestoreBegin>): RestoreBegin {
  if (init === undefined) {
    return emptyRestoreBegin();
  }
  return {
    totalBytes: init.totalBytes ?? 0,
    chunkBytes: init.chunkBytes ?? 0,
  };
}

function writeRestoreBegin(m: RestoreBegin, w: BinaryWriter): void {
  if (m.totalBytes !== 0) {
    w.byte(8);
    w.uint64Number(m.totalBytes);
  }
  if (m.chunkBytes !== 0) {
    w.byte(16);
    w.uint32(m.chunkBytes);
  }
}

function readRestoreBegin(r: BinaryReader, end: number, target?: RestoreBegin): RestoreBegin {
  const m = target ?? emptyRestoreBegin();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.totalBytes = r.uint64Number();
        break;
      case 16:
        m.chunkBytes = r.uint32();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RestoreChunk {
  /** The offset in the file, divided by RestoreResponse.chunk_bytes. */
  number: number;
  data: Uint8Array;
}

export const RestoreChunk: MessageType<RestoreChunk> = {
  typeName: "kvorumpb.RestoreChunk",
  create: createRestoreChunk,
  write: writeRestoreChunk,
  read: readRestoreChunk,
  encode: (message) => encodeWith(message, writeRestoreChunk),
  decode: (bytes) => decodeWith(bytes, readRestoreChunk),
  fields: () => [
    { name: "number", localName: "number", number: 1, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "data", localName: "data", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestoreChunk(): RestoreChunk {
  return {
    number: 0,
    data: EMPTY_BYTES,
  };
}

function createRestoreChunk(init?: Partial<RestoreChunk>): RestoreChunk {
  if (init === undefined) {
    return emptyRestoreChunk();
  }
  return {
    number: init.number ?? 0,
    data: init.data ?? EMPTY_BYTES,
  };
}

function writeRestoreChunk(m: RestoreChunk, w: BinaryWriter): void {
  if (m.number !== 0) {
    w.byte(8);
    w.uint32(m.number);
  }
  if (m.data.length !== 0) {
    w.byte(18);
    w.bytes(m.data);
  }
}

function readRestoreChunk(r: BinaryReader, end: number, target?: RestoreChunk): RestoreChunk {
  const m = target ?? emptyRestoreChunk();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.number = r.uint32();
        break;
      case 18:
        m.data = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RestorePrepared {
  memberId: bigint;
  /** Empty on success. */
  error: string;
}

export const RestorePrepared: MessageType<RestorePrepared> = {
  typeName: "kvorumpb.RestorePrepared",
  create: createRestorePrepared,
  write: writeRestorePrepared,
  read: readRestorePrepared,
  encode: (message) => encodeWith(message, writeRestorePrepared),
  decode: (bytes) => decodeWith(bytes, readRestorePrepared),
  fields: () => [
    { name: "member_id", localName: "memberId", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "error", localName: "error", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestorePrepared(): RestorePrepared {
  return {
    memberId: 0n,
    error: "",
  };
}

function createRestorePrepared(init?: Partial<RestorePrepared>): RestorePrepared {
  if (init === undefined) {
    return emptyRestorePrepared();
  }
  return {
    memberId: init.memberId ?? 0n,
    error: init.error ?? "",
  };
}

function writeRestorePrepared(m: RestorePrepared, w: BinaryWriter): void {
  if (m.memberId !== 0n) {
    w.byte(8);
    w.bigint(m.memberId);
  }
  if (m.error.length !== 0) {
    w.byte(18);
    w.string(m.error);
  }
}

function readRestorePrepared(r: BinaryReader, end: number, target?: RestorePrepared): RestorePrepared {
  const m = target ?? emptyRestorePrepared();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.memberId = r.uint64();
        break;
      case 18:
        m.error = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RestoreCommit {
  /**
   * The new revision is `bump` above the highest of this, the cluster's revision and the file's revision. It is marked
   * compacted.
   */
  revisionMin: number;
  /** At least 2. */
  bump: number;
  /** Keeps all users and roles of the running cluster. Otherwise only root and the caller are kept. */
  keepUsers: boolean;
  /**
   * Accepts the file's users and roles even if they have access that the running cluster's lack. Without this or
   * `keep_users`, such a commit is refused, and can be repeated with either. Releases before 0.10.0 never refuse it.
   */
  restoreUsers: boolean;
  /** Creates the keys of lock waiters again, above the new revision. The member sets this if all members support it. */
  requeuesWaiters: boolean;
}

export const RestoreCommit: MessageType<RestoreCommit> = {
  typeName: "kvorumpb.RestoreCommit",
  create: createRestoreCommit,
  write: writeRestoreCommit,
  read: readRestoreCommit,
  encode: (message) => encodeWith(message, writeRestoreCommit),
  decode: (bytes) => decodeWith(bytes, readRestoreCommit),
  fields: () => [
    { name: "revision_min", localName: "revisionMin", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "bump", localName: "bump", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "keep_users", localName: "keepUsers", number: 3, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "restore_users", localName: "restoreUsers", number: 4, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "requeues_waiters", localName: "requeuesWaiters", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestoreCommit(): RestoreCommit {
  return {
    revisionMin: 0,
    bump: 0,
    keepUsers: false,
    restoreUsers: false,
    requeuesWaiters: false,
  };
}

function createRestoreCommit(init?: Partial<RestoreCommit>): RestoreCommit {
  if (init === undefined) {
    return emptyRestoreCommit();
  }
  return {
    revisionMin: init.revisionMin ?? 0,
    bump: init.bump ?? 0,
    keepUsers: init.keepUsers ?? false,
    restoreUsers: init.restoreUsers ?? false,
    requeuesWaiters: init.requeuesWaiters ?? false,
  };
}

function writeRestoreCommit(m: RestoreCommit, w: BinaryWriter): void {
  if (m.revisionMin !== 0) {
    w.byte(8);
    w.uint64Number(m.revisionMin);
  }
  if (m.bump !== 0) {
    w.byte(16);
    w.uint64Number(m.bump);
  }
  if (m.keepUsers) {
    w.byte(24);
    w.bool(m.keepUsers);
  }
  if (m.restoreUsers) {
    w.byte(32);
    w.bool(m.restoreUsers);
  }
  if (m.requeuesWaiters) {
    w.byte(40);
    w.bool(m.requeuesWaiters);
  }
}

function readRestoreCommit(r: BinaryReader, end: number, target?: RestoreCommit): RestoreCommit {
  const m = target ?? emptyRestoreCommit();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.revisionMin = r.uint64Number();
        break;
      case 16:
        m.bump = r.uint64Number();
        break;
      case 24:
        m.keepUsers = r.bool();
        break;
      case 32:
        m.restoreUsers = r.bool();
        break;
      case 40:
        m.requeuesWaiters = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RestoreResponse {
  header: ResponseHeader | undefined;
  phase: RestoreResponse_Phase;
  chunkBytes: number;
  /** The members that have finished preparing, or have failed to. */
  prepared: RestorePrepared[];
  /** The running members that have not reported yet. */
  pendingMemberIds: bigint[];
  /** The revisions immediately before and after the commit. */
  previousRevision: number;
  revision: number;
  /** Why a member aborted the restore. Only with the phase NONE. */
  abortReason: string;
  /** Set in response to `begin`, and to a preview with a size. */
  space: RestoreSpace | undefined;
  /** Set in response to a preview. */
  contents: RestoreContents | undefined;
}

export const RestoreResponse: MessageType<RestoreResponse> = {
  typeName: "kvorumpb.RestoreResponse",
  create: createRestoreResponse,
  write: writeRestoreResponse,
  read: readRestoreResponse,
  encode: (message) => encodeWith(message, writeRestoreResponse),
  decode: (bytes) => decodeWith(bytes, readRestoreResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "phase", localName: "phase", number: 2, kind: "enum", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: RestoreResponse_Phase },
    { name: "chunk_bytes", localName: "chunkBytes", number: 3, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "prepared", localName: "prepared", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: RestorePrepared as MessageType<unknown>, enumType: undefined },
    { name: "pending_member_ids", localName: "pendingMemberIds", number: 5, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "previous_revision", localName: "previousRevision", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "revision", localName: "revision", number: 7, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "abort_reason", localName: "abortReason", number: 8, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "space", localName: "space", number: 9, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestoreSpace as MessageType<unknown>, enumType: undefined },
    { name: "contents", localName: "contents", number: 10, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RestoreContents as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyRestoreResponse(): RestoreResponse {
  return {
    header: undefined,
    phase: 0,
    chunkBytes: 0,
    prepared: [],
    pendingMemberIds: [],
    previousRevision: 0,
    revision: 0,
    abortReason: "",
    space: undefined,
    contents: undefined,
  };
}

function createRestoreResponse(init?: Partial<RestoreResponse>): RestoreResponse {
  if (init === undefined) {
    return emptyRestoreResponse();
  }
  return {
    header: init.header,
    phase: init.phase ?? 0,
    chunkBytes: init.chunkBytes ?? 0,
    prepared: init.prepared ?? [],
    pendingMemberIds: init.pendingMemberIds ?? [],
    previousRevision: init.previousRevision ?? 0,
    revision: init.revision ?? 0,
    abortReason: init.abortReason ?? "",
    space: init.space,
    contents: init.contents,
  };
}

function writeRestoreResponse(m: RestoreResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.phase !== 0) {
    w.byte(16);
    w.int32(m.phase);
  }
  if (m.chunkBytes !== 0) {
    w.byte(24);
    w.uint32(m.chunkBytes);
  }
  for (let i = 0; i < m.prepared.length; i++) {
    const value = m.prepared[i] as RestorePrepared;
    w.byte(34);
    const mark = w.fork(0);
    writeRestorePrepared(value, w);
    w.join(mark);
  }
  if (m.pendingMemberIds.length !== 0) {
    w.byte(42);
    const mark = w.fork(m.pendingMemberIds.length);
    for (const value of m.pendingMemberIds) {
      w.bigint(value);
    }
    w.join(mark);
  }
  if (m.previousRevision !== 0) {
    w.byte(48);
    w.uint64Number(m.previousRevision);
  }
  if (m.revision !== 0) {
    w.byte(56);
    w.uint64Number(m.revision);
  }
  if (m.abortReason.length !== 0) {
    w.byte(66);
    w.string(m.abortReason);
  }
  if (m.space !== undefined) {
    w.byte(74);
    const mark = w.fork(m.space.unmeasuredMemberIds.length * 32 + m.space.unreachableMemberIds.length * 32 + 24);
    writeRestoreSpace(m.space, w);
    w.join(mark);
  }
  if (m.contents !== undefined) {
    w.byte(82);
    const mark = w.fork(m.contents.users.length * 32 + m.contents.roles.length * 32 + m.contents.keptUsers.length * 32 + m.contents.keptRoles.length * 32 + m.contents.purges.length * 32 + 24);
    writeRestoreContents(m.contents, w);
    w.join(mark);
  }
}

function readRestoreResponse(r: BinaryReader, end: number, target?: RestoreResponse): RestoreResponse {
  const m = target ?? emptyRestoreResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 16:
        m.phase = r.int32();
        break;
      case 24:
        m.chunkBytes = r.uint32();
        break;
      case 34:
        m.prepared.push(readRestorePrepared(r, r.enter()));
        r.leave();
        break;
      case 40:
        m.pendingMemberIds.push(r.uint64());
        break;
      case 42: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.pendingMemberIds.push(r.uint64());
        }
        r.expectEnd(last);
        break;
      }
      case 48:
        m.previousRevision = r.uint64Number();
        break;
      case 56:
        m.revision = r.uint64Number();
        break;
      case 66:
        m.abortReason = r.string();
        break;
      case 74:
        m.space = readRestoreSpace(r, r.enter(), m.space);
        r.leave();
        break;
      case 82:
        m.contents = readRestoreContents(r, r.enter(), m.contents);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export type RestoreResponse_Phase = number;
export const RestoreResponse_Phase = {
  /** The restore is unknown: it was aborted, replaced by another one, or abandoned. */
  NONE: 0,
  STAGING: 1,
  PREPARING: 2,
  COMMITTED: 3,
} as const;

/** The members that a successful check of the disks did not cover. */
export interface RestoreSpace {
  /** These report only whether their disk is nearly full, as release 0.3.0 does. */
  unmeasuredMemberIds: bigint[];
  unreachableMemberIds: bigint[];
}

export const RestoreSpace: MessageType<RestoreSpace> = {
  typeName: "kvorumpb.RestoreSpace",
  create: createRestoreSpace,
  write: writeRestoreSpace,
  read: readRestoreSpace,
  encode: (message) => encodeWith(message, writeRestoreSpace),
  decode: (bytes) => decodeWith(bytes, readRestoreSpace),
  fields: () => [
    { name: "unmeasured_member_ids", localName: "unmeasuredMemberIds", number: 1, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "unreachable_member_ids", localName: "unreachableMemberIds", number: 2, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestoreSpace(): RestoreSpace {
  return {
    unmeasuredMemberIds: [],
    unreachableMemberIds: [],
  };
}

function createRestoreSpace(init?: Partial<RestoreSpace>): RestoreSpace {
  if (init === undefined) {
    return emptyRestoreSpace();
  }
  return {
    unmeasuredMemberIds: init.unmeasuredMemberIds ?? [],
    unreachableMemberIds: init.unreachableMemberIds ?? [],
  };
}

function writeRestoreSpace(m: RestoreSpace, w: BinaryWriter): void {
  if (m.unmeasuredMemberIds.length !== 0) {
    w.byte(10);
    const mark = w.fork(m.unmeasuredMemberIds.length);
    for (const value of m.unmeasuredMemberIds) {
      w.bigint(value);
    }
    w.join(mark);
  }
  if (m.unreachableMemberIds.length !== 0) {
    w.byte(18);
    const mark = w.fork(m.unreachableMemberIds.length);
    for (const value of m.unreachableMemberIds) {
      w.bigint(value);
    }
    w.join(mark);
  }
}

function readRestoreSpace(r: BinaryReader, end: number, target?: RestoreSpace): RestoreSpace {
  const m = target ?? emptyRestoreSpace();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.unmeasuredMemberIds.push(r.uint64());
        break;
      case 10: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.unmeasuredMemberIds.push(r.uint64());
        }
        r.expectEnd(last);
        break;
      }
      case 16:
        m.unreachableMemberIds.push(r.uint64());
        break;
      case 18: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.unreachableMemberIds.push(r.uint64());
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

/** What a client compares a snapshot with, to show what restoring it would revert. */
export interface RestoreContents {
  users: RestoreAccount[];
  roles: RestoreAccount[];
  /** The users and roles among those that a restore by this caller leaves unchanged. */
  keptUsers: string[];
  keptRoles: string[];
  /** The most recent purges, including those that have been erased. */
  purges: RestorePurge[];
}

export const RestoreContents: MessageType<RestoreContents> = {
  typeName: "kvorumpb.RestoreContents",
  create: createRestoreContents,
  write: writeRestoreContents,
  read: readRestoreContents,
  encode: (message) => encodeWith(message, writeRestoreContents),
  decode: (bytes) => decodeWith(bytes, readRestoreContents),
  fields: () => [
    { name: "users", localName: "users", number: 1, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: RestoreAccount as MessageType<unknown>, enumType: undefined },
    { name: "roles", localName: "roles", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: RestoreAccount as MessageType<unknown>, enumType: undefined },
    { name: "kept_users", localName: "keptUsers", number: 3, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "kept_roles", localName: "keptRoles", number: 4, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "purges", localName: "purges", number: 5, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: RestorePurge as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyRestoreContents(): RestoreContents {
  return {
    users: [],
    roles: [],
    keptUsers: [],
    keptRoles: [],
    purges: [],
  };
}

function createRestoreContents(init?: Partial<RestoreContents>): RestoreContents {
  if (init === undefined) {
    return emptyRestoreContents();
  }
  return {
    users: init.users ?? [],
    roles: init.roles ?? [],
    keptUsers: init.keptUsers ?? [],
    keptRoles: init.keptRoles ?? [],
    purges: init.purges ?? [],
  };
}

function writeRestoreContents(m: RestoreContents, w: BinaryWriter): void {
  for (let i = 0; i < m.users.length; i++) {
    const value = m.users[i] as RestoreAccount;
    w.byte(10);
    const mark = w.fork(value.roles.length * 32 + value.permissions.length * 32 + 24);
    writeRestoreAccount(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.roles.length; i++) {
    const value = m.roles[i] as RestoreAccount;
    w.byte(18);
    const mark = w.fork(value.roles.length * 32 + value.permissions.length * 32 + 24);
    writeRestoreAccount(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.keptUsers.length; i++) {
    const value = m.keptUsers[i] as string;
    w.byte(26);
    w.string(value);
  }
  for (let i = 0; i < m.keptRoles.length; i++) {
    const value = m.keptRoles[i] as string;
    w.byte(34);
    w.string(value);
  }
  for (let i = 0; i < m.purges.length; i++) {
    const value = m.purges[i] as RestorePurge;
    w.byte(42);
    const mark = w.fork(value.key.length + value.rangeEnd.length + 24);
    writeRestorePurge(value, w);
    w.join(mark);
  }
}

function readRestoreContents(r: BinaryReader, end: number, target?: RestoreContents): RestoreContents {
  const m = target ?? emptyRestoreContents();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.users.push(readRestoreAccount(r, r.enter()));
        r.leave();
        break;
      case 18:
        m.roles.push(readRestoreAccount(r, r.enter()));
        r.leave();
        break;
      case 26:
        m.keptUsers.push(r.string());
        break;
      case 34:
        m.keptRoles.push(r.string());
        break;
      case 42:
        m.purges.push(readRestorePurge(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A user or a role. */
export interface RestoreAccount {
  name: string;
  /** A digest of a user's password hash. */
  passwordDigest: string;
  /** A digest of a user's roles, or of a role's permissions. */
  grantsDigest: string;
  /** The roles or permissions that `grants_digest` covers. Releases before 0.10.0 omit both. */
  roles: string[];
  permissions: Permission[];
}

export const RestoreAccount: MessageType<RestoreAccount> = {
  typeName: "kvorumpb.RestoreAccount",
  create: createRestoreAccount,
  write: writeRestoreAccount,
  read: readRestoreAccount,
  encode: (message) => encodeWith(message, writeRestoreAccount),
  decode: (bytes) => decodeWith(bytes, readRestoreAccount),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "password_digest", localName: "passwordDigest", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "grants_digest", localName: "grantsDigest", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "roles", localName: "roles", number: 4, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "permissions", localName: "permissions", number: 5, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Permission as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyRestoreAccount(): RestoreAccount {
  return {
    name: "",
    passwordDigest: "",
    grantsDigest: "",
    roles: [],
    permissions: [],
  };
}

function createRestoreAccount(init?: Partial<RestoreAccount>): RestoreAccount {
  if (init === undefined) {
    return emptyRestoreAccount();
  }
  return {
    name: init.name ?? "",
    passwordDigest: init.passwordDigest ?? "",
    grantsDigest: init.grantsDigest ?? "",
    roles: init.roles ?? [],
    permissions: init.permissions ?? [],
  };
}

function writeRestoreAccount(m: RestoreAccount, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.string(m.name);
  }
  if (m.passwordDigest.length !== 0) {
    w.byte(18);
    w.string(m.passwordDigest);
  }
  if (m.grantsDigest.length !== 0) {
    w.byte(26);
    w.string(m.grantsDigest);
  }
  for (let i = 0; i < m.roles.length; i++) {
    const value = m.roles[i] as string;
    w.byte(34);
    w.string(value);
  }
  for (let i = 0; i < m.permissions.length; i++) {
    const value = m.permissions[i] as Permission;
    w.byte(42);
    const mark = w.fork(value.key.length + value.rangeEnd.length + 24);
    Permission.write(value, w);
    w.join(mark);
  }
}

function readRestoreAccount(r: BinaryReader, end: number, target?: RestoreAccount): RestoreAccount {
  const m = target ?? emptyRestoreAccount();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.string();
        break;
      case 18:
        m.passwordDigest = r.string();
        break;
      case 26:
        m.grantsDigest = r.string();
        break;
      case 34:
        m.roles.push(r.string());
        break;
      case 42:
        m.permissions.push(Permission.read(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RestorePurge {
  key: Uint8Array;
  rangeEnd: Uint8Array;
  /** The versions that were overwritten or deleted up to this revision were purged. */
  revision: number;
}

export const RestorePurge: MessageType<RestorePurge> = {
  typeName: "kvorumpb.RestorePurge",
  create: createRestorePurge,
  write: writeRestorePurge,
  read: readRestorePurge,
  encode: (message) => encodeWith(message, writeRestorePurge),
  decode: (bytes) => decodeWith(bytes, readRestorePurge),
  fields: () => [
    { name: "key", localName: "key", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "range_end", localName: "rangeEnd", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "revision", localName: "revision", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestorePurge(): RestorePurge {
  return {
    key: EMPTY_BYTES,
    rangeEnd: EMPTY_BYTES,
    revision: 0,
  };
}

function createRestorePurge(init?: Partial<RestorePurge>): RestorePurge {
  if (init === undefined) {
    return emptyRestorePurge();
  }
  return {
    key: init.key ?? EMPTY_BYTES,
    rangeEnd: init.rangeEnd ?? EMPTY_BYTES,
    revision: init.revision ?? 0,
  };
}

function writeRestorePurge(m: RestorePurge, w: BinaryWriter): void {
  if (m.key.length !== 0) {
    w.byte(10);
    w.bytes(m.key);
  }
  if (m.rangeEnd.length !== 0) {
    w.byte(18);
    w.bytes(m.rangeEnd);
  }
  if (m.revision !== 0) {
    w.byte(24);
    w.uint64Number(m.revision);
  }
}

function readRestorePurge(r: BinaryReader, end: number, target?: RestorePurge): RestorePurge {
  const m = target ?? emptyRestorePurge();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.key = r.bytes();
        break;
      case 18:
        m.rangeEnd = r.bytes();
        break;
      case 24:
        m.revision = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Stored in the store, and not part of the API. */
export interface RestoreRecord {
  /** The restore in progress; empty if there is none. */
  id: string;
  totalBytes: number;
  chunkBytes: number;
  /** One more than the highest chunk number that is stored. */
  chunksEnd: number;
  isPreparing: boolean;
  prepared: RestorePrepared[];
  /** The last restore that was committed, and its revisions. */
  committedId: string;
  previousRevision: number;
  revision: number;
  /** Counts the restores that have begun, because a client may reuse an ID for another file. */
  generation: number;
  /** The last restore that a member aborted, and why. */
  abortedId: string;
  abortReason: string;
}

export const RestoreRecord: MessageType<RestoreRecord> = {
  typeName: "kvorumpb.RestoreRecord",
  create: createRestoreRecord,
  write: writeRestoreRecord,
  read: readRestoreRecord,
  encode: (message) => encodeWith(message, writeRestoreRecord),
  decode: (bytes) => decodeWith(bytes, readRestoreRecord),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "total_bytes", localName: "totalBytes", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "chunk_bytes", localName: "chunkBytes", number: 3, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "chunks_end", localName: "chunksEnd", number: 4, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_preparing", localName: "isPreparing", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "prepared", localName: "prepared", number: 6, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: RestorePrepared as MessageType<unknown>, enumType: undefined },
    { name: "committed_id", localName: "committedId", number: 7, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "previous_revision", localName: "previousRevision", number: 8, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "revision", localName: "revision", number: 9, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "generation", localName: "generation", number: 10, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "aborted_id", localName: "abortedId", number: 11, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "abort_reason", localName: "abortReason", number: 12, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRestoreRecord(): RestoreRecord {
  return {
    id: "",
    totalBytes: 0,
    chunkBytes: 0,
    chunksEnd: 0,
    isPreparing: false,
    prepared: [],
    committedId: "",
    previousRevision: 0,
    revision: 0,
    generation: 0,
    abortedId: "",
    abortReason: "",
  };
}

function createRestoreRecord(init?: Partial<RestoreRecord>): RestoreRecord {
  if (init === undefined) {
    return emptyRestoreRecord();
  }
  return {
    id: init.id ?? "",
    totalBytes: init.totalBytes ?? 0,
    chunkBytes: init.chunkBytes ?? 0,
    chunksEnd: init.chunksEnd ?? 0,
    isPreparing: init.isPreparing ?? false,
    prepared: init.prepared ?? [],
    committedId: init.committedId ?? "",
    previousRevision: init.previousRevision ?? 0,
    revision: init.revision ?? 0,
    generation: init.generation ?? 0,
    abortedId: init.abortedId ?? "",
    abortReason: init.abortReason ?? "",
  };
}

function writeRestoreRecord(m: RestoreRecord, w: BinaryWriter): void {
  if (m.id.length !== 0) {
    w.byte(10);
    w.string(m.id);
  }
  if (m.totalBytes !== 0) {
    w.byte(16);
    w.uint64Number(m.totalBytes);
  }
  if (m.chunkBytes !== 0) {
    w.byte(24);
    w.uint32(m.chunkBytes);
  }
  if (m.chunksEnd !== 0) {
    w.byte(32);
    w.uint32(m.chunksEnd);
  }
  if (m.isPreparing) {
    w.byte(40);
    w.bool(m.isPreparing);
  }
  for (let i = 0; i < m.prepared.length; i++) {
    const value = m.prepared[i] as RestorePrepared;
    w.byte(50);
    const mark = w.fork(0);
    writeRestorePrepared(value, w);
    w.join(mark);
  }
  if (m.committedId.length !== 0) {
    w.byte(58);
    w.string(m.committedId);
  }
  if (m.previousRevision !== 0) {
    w.byte(64);
    w.uint64Number(m.previousRevision);
  }
  if (m.revision !== 0) {
    w.byte(72);
    w.uint64Number(m.revision);
  }
  if (m.generation !== 0) {
    w.byte(80);
    w.uint32(m.generation);
  }
  if (m.abortedId.length !== 0) {
    w.byte(90);
    w.string(m.abortedId);
  }
  if (m.abortReason.length !== 0) {
    w.byte(98);
    w.string(m.abortReason);
  }
}

function readRestoreRecord(r: BinaryReader, end: number, target?: RestoreRecord): RestoreRecord {
  const m = target ?? emptyRestoreRecord();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.id = r.string();
        break;
      case 16:
        m.totalBytes = r.uint64Number();
        break;
      case 24:
        m.chunkBytes = r.uint32();
        break;
      case 32:
        m.chunksEnd = r.uint32();
        break;
      case 40:
        m.isPreparing = r.bool();
        break;
      case 50:
        m.prepared.push(readRestorePrepared(r, r.enter()));
        r.leave();
        break;
      case 58:
        m.committedId = r.string();
        break;
      case 64:
        m.previousRevision = r.uint64Number();
        break;
      case 72:
        m.revision = r.uint64Number();
        break;
      case 80:
        m.generation = r.uint32();
        break;
      case 90:
        m.abortedId = r.string();
        break;
      case 98:
        m.abortReason = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}
