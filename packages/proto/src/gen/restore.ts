// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// The messages of a live restore, which the Backup service performs.
import type { MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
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
  /** Keeps all users and roles of the running cluster. By default only root and the caller are kept. */
  keepUsers: boolean;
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
  ],
};

function emptyRestoreCommit(): RestoreCommit {
  return {
    revisionMin: 0,
    bump: 0,
    keepUsers: false,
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
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}
