// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Migration from etcd: the state in which Kvorum and etcd members form one cluster.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { ResponseHeader } from "./rpc.ts";

export interface FinalizeRequest {
}

export const FinalizeRequest: MessageType<FinalizeRequest> = {
  typeName: "kvorumpb.FinalizeRequest",
  create: createFinalizeRequest,
  write: writeFinalizeRequest,
  read: readFinalizeRequest,
  encode: (message) => encodeWith(message, writeFinalizeRequest),
  decode: (bytes) => decodeWith(bytes, readFinalizeRequest),
  fields: () => [
  ],
};

function createFinalizeRequest(): FinalizeRequest {
  return {};
}

function writeFinalizeRequest(_m: FinalizeRequest, _w: BinaryWriter): void {
}

function readFinalizeRequest(r: BinaryReader, end: number, target?: FinalizeRequest): FinalizeRequest {
  const m = target ?? createFinalizeRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface FinalizeResponse {
  header: ResponseHeader | undefined;
  /** False if the cluster was not migrating. */
  changed: boolean;
}

export const FinalizeResponse: MessageType<FinalizeResponse> = {
  typeName: "kvorumpb.FinalizeResponse",
  create: createFinalizeResponse,
  write: writeFinalizeResponse,
  read: readFinalizeResponse,
  encode: (message) => encodeWith(message, writeFinalizeResponse),
  decode: (bytes) => decodeWith(bytes, readFinalizeResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "changed", localName: "changed", number: 2, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyFinalizeResponse(): FinalizeResponse {
  return {
    header: undefined,
    changed: false,
  };
}

function createFinalizeResponse(init?: Partial<FinalizeResponse>): FinalizeResponse {
  if (init === undefined) {
    return emptyFinalizeResponse();
  }
  return {
    header: init.header,
    changed: init.changed ?? false,
  };
}

function writeFinalizeResponse(m: FinalizeResponse, w: BinaryWriter): void {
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

function readFinalizeResponse(r: BinaryReader, end: number, target?: FinalizeResponse): FinalizeResponse {
  const m = target ?? emptyFinalizeResponse();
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

export interface CleanupRequest {
}

export const CleanupRequest: MessageType<CleanupRequest> = {
  typeName: "kvorumpb.CleanupRequest",
  create: createCleanupRequest,
  write: writeCleanupRequest,
  read: readCleanupRequest,
  encode: (message) => encodeWith(message, writeCleanupRequest),
  decode: (bytes) => decodeWith(bytes, readCleanupRequest),
  fields: () => [
  ],
};

function createCleanupRequest(): CleanupRequest {
  return {};
}

function writeCleanupRequest(_m: CleanupRequest, _w: BinaryWriter): void {
}

function readCleanupRequest(r: BinaryReader, end: number, target?: CleanupRequest): CleanupRequest {
  const m = target ?? createCleanupRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface CleanupResponse {
  header: ResponseHeader | undefined;
  /** The deleted directories. */
  removed: string[];
}

export const CleanupResponse: MessageType<CleanupResponse> = {
  typeName: "kvorumpb.CleanupResponse",
  create: createCleanupResponse,
  write: writeCleanupResponse,
  read: readCleanupResponse,
  encode: (message) => encodeWith(message, writeCleanupResponse),
  decode: (bytes) => decodeWith(bytes, readCleanupResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "removed", localName: "removed", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyCleanupResponse(): CleanupResponse {
  return {
    header: undefined,
    removed: [],
  };
}

function createCleanupResponse(init?: Partial<CleanupResponse>): CleanupResponse {
  if (init === undefined) {
    return emptyCleanupResponse();
  }
  return {
    header: init.header,
    removed: init.removed ?? [],
  };
}

function writeCleanupResponse(m: CleanupResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.removed.length; i++) {
    const value = m.removed[i] as string;
    w.byte(18);
    w.string(value);
  }
}

function readCleanupResponse(r: BinaryReader, end: number, target?: CleanupResponse): CleanupResponse {
  const m = target ?? emptyCleanupResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.removed.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Migration: {
  /**
   * Ends the migration, after which no etcd member can join. Every member must run Kvorum and be connected. Requires the
   * root role.
   */
  readonly finalize: ApiMethod<FinalizeRequest, FinalizeResponse>;
  /**
   * Deletes the database and the log that the responding member has kept from etcd. The migration must be finalized.
   * Requires the root role.
   */
  readonly cleanup: ApiMethod<CleanupRequest, CleanupResponse>;
} = {
  finalize: {
    path: "/kvorumpb.Migration/Finalize",
    service: "kvorumpb.Migration",
    name: "Finalize",
    requestType: FinalizeRequest,
    responseType: FinalizeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/migration/finalize"],
      traffic: "admin",
      audit: {"category":"admin","name":"migration.finalize","hasSecrets":true,"isInvited":false},
      isOnLearner: false,
    },
  },
  cleanup: {
    path: "/kvorumpb.Migration/Cleanup",
    service: "kvorumpb.Migration",
    name: "Cleanup",
    requestType: CleanupRequest,
    responseType: CleanupResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "idempotent",
      routes: ["/v3/kvorum/migration/cleanup"],
      traffic: "admin",
      audit: {"category":"admin","name":"migration.cleanup","hasSecrets":true,"isInvited":false},
      isOnLearner: true,
    },
  },
};
