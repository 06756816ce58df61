// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// The space that keys use, by directory.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { ResponseHeader } from "./rpc.ts";

export interface UsageScanRequest {
  /** An empty prefix selects all keys. */
  prefix: Uint8Array;
  /** Ends a directory's name. The default is "/". */
  separator: Uint8Array;
  /** The number of directory levels below the prefix to report separately. */
  depth: number;
  /** The responses include at least this many of the largest keys. */
  topKeys: number;
  /** Also counts the overwritten and deleted versions that no compaction has removed yet. */
  oldVersions: boolean;
}

export const UsageScanRequest: MessageType<UsageScanRequest> = {
  typeName: "kvorumpb.UsageScanRequest",
  create: createUsageScanRequest,
  write: writeUsageScanRequest,
  read: readUsageScanRequest,
  encode: (message) => encodeWith(message, writeUsageScanRequest),
  decode: (bytes) => decodeWith(bytes, readUsageScanRequest),
  fields: () => [
    { name: "prefix", localName: "prefix", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "separator", localName: "separator", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "depth", localName: "depth", number: 3, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "top_keys", localName: "topKeys", number: 4, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "old_versions", localName: "oldVersions", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyUsageScanRequest(): UsageScanRequest {
  return {
    prefix: EMPTY_BYTES,
    separator: EMPTY_BYTES,
    depth: 0,
    topKeys: 0,
    oldVersions: false,
  };
}

function createUsageScanRequest(init?: Partial<UsageScanRequest>): UsageScanRequest {
  if (init === undefined) {
    return emptyUsageScanRequest();
  }
  return {
    prefix: init.prefix ?? EMPTY_BYTES,
    separator: init.separator ?? EMPTY_BYTES,
    depth: init.depth ?? 0,
    topKeys: init.topKeys ?? 0,
    oldVersions: init.oldVersions ?? false,
  };
}

function writeUsageScanRequest(m: UsageScanRequest, w: BinaryWriter): void {
  if (m.prefix.length !== 0) {
    w.byte(10);
    w.bytes(m.prefix);
  }
  if (m.separator.length !== 0) {
    w.byte(18);
    w.bytes(m.separator);
  }
  if (m.depth !== 0) {
    w.byte(24);
    w.uint32(m.depth);
  }
  if (m.topKeys !== 0) {
    w.byte(32);
    w.uint32(m.topKeys);
  }
  if (m.oldVersions) {
    w.byte(40);
    w.bool(m.oldVersions);
  }
}

function readUsageScanRequest(r: BinaryReader, end: number, target?: UsageScanRequest): UsageScanRequest {
  const m = target ?? emptyUsageScanRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.prefix = r.bytes();
        break;
      case 18:
        m.separator = r.bytes();
        break;
      case 24:
        m.depth = r.uint32();
        break;
      case 32:
        m.topKeys = r.uint32();
        break;
      case 40:
        m.oldVersions = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A member sends several responses a second while it scans, even if they have no sums. */
export interface UsageScanResponse {
  header: ResponseHeader | undefined;
  /** The revision that the sums describe. */
  revision: number;
  /** A key counts only toward its innermost directory, or toward the prefix if it is in none. */
  directories: UsageSum[];
  keys: UsageSum[];
  /** The versions scanned so far that are under the prefix. */
  scanned: number;
}

export const UsageScanResponse: MessageType<UsageScanResponse> = {
  typeName: "kvorumpb.UsageScanResponse",
  create: createUsageScanResponse,
  write: writeUsageScanResponse,
  read: readUsageScanResponse,
  encode: (message) => encodeWith(message, writeUsageScanResponse),
  decode: (bytes) => decodeWith(bytes, readUsageScanResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "revision", localName: "revision", number: 2, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "directories", localName: "directories", number: 3, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: UsageSum as MessageType<unknown>, enumType: undefined },
    { name: "keys", localName: "keys", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: UsageSum as MessageType<unknown>, enumType: undefined },
    { name: "scanned", localName: "scanned", number: 5, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyUsageScanResponse(): UsageScanResponse {
  return {
    header: undefined,
    revision: 0,
    directories: [],
    keys: [],
    scanned: 0,
  };
}

function createUsageScanResponse(init?: Partial<UsageScanResponse>): UsageScanResponse {
  if (init === undefined) {
    return emptyUsageScanResponse();
  }
  return {
    header: init.header,
    revision: init.revision ?? 0,
    directories: init.directories ?? [],
    keys: init.keys ?? [],
    scanned: init.scanned ?? 0,
  };
}

function writeUsageScanResponse(m: UsageScanResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.revision !== 0) {
    w.byte(16);
    w.int64Number(m.revision);
  }
  for (let i = 0; i < m.directories.length; i++) {
    const value = m.directories[i] as UsageSum;
    w.byte(26);
    const mark = w.fork(value.name.length + 24);
    writeUsageSum(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.keys.length; i++) {
    const value = m.keys[i] as UsageSum;
    w.byte(34);
    const mark = w.fork(value.name.length + 24);
    writeUsageSum(value, w);
    w.join(mark);
  }
  if (m.scanned !== 0) {
    w.byte(40);
    w.int64Number(m.scanned);
  }
}

function readUsageScanResponse(r: BinaryReader, end: number, target?: UsageScanResponse): UsageScanResponse {
  const m = target ?? emptyUsageScanResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 16:
        m.revision = r.int64Number();
        break;
      case 26:
        m.directories.push(readUsageSum(r, r.enter()));
        r.leave();
        break;
      case 34:
        m.keys.push(readUsageSum(r, r.enter()));
        r.leave();
        break;
      case 40:
        m.scanned = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface UsageSum {
  name: Uint8Array;
  /** The keys that exist at the revision. */
  keys: number;
  /** The size of keys and values, including old_bytes. */
  bytes: number;
  /** The highest revision among the counted versions. */
  modRevision: number;
  oldVersions: number;
  oldBytes: number;
}

export const UsageSum: MessageType<UsageSum> = {
  typeName: "kvorumpb.UsageSum",
  create: createUsageSum,
  write: writeUsageSum,
  read: readUsageSum,
  encode: (message) => encodeWith(message, writeUsageSum),
  decode: (bytes) => decodeWith(bytes, readUsageSum),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "keys", localName: "keys", number: 2, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "bytes", localName: "bytes", number: 3, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "mod_revision", localName: "modRevision", number: 4, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "old_versions", localName: "oldVersions", number: 5, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "old_bytes", localName: "oldBytes", number: 6, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyUsageSum(): UsageSum {
  return {
    name: EMPTY_BYTES,
    keys: 0,
    bytes: 0,
    modRevision: 0,
    oldVersions: 0,
    oldBytes: 0,
  };
}

function createUsageSum(init?: Partial<UsageSum>): UsageSum {
  if (init === undefined) {
    return emptyUsageSum();
  }
  return {
    name: init.name ?? EMPTY_BYTES,
    keys: init.keys ?? 0,
    bytes: init.bytes ?? 0,
    modRevision: init.modRevision ?? 0,
    oldVersions: init.oldVersions ?? 0,
    oldBytes: init.oldBytes ?? 0,
  };
}

function writeUsageSum(m: UsageSum, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.bytes(m.name);
  }
  if (m.keys !== 0) {
    w.byte(16);
    w.int64Number(m.keys);
  }
  if (m.bytes !== 0) {
    w.byte(24);
    w.int64Number(m.bytes);
  }
  if (m.modRevision !== 0) {
    w.byte(32);
    w.int64Number(m.modRevision);
  }
  if (m.oldVersions !== 0) {
    w.byte(40);
    w.int64Number(m.oldVersions);
  }
  if (m.oldBytes !== 0) {
    w.byte(48);
    w.int64Number(m.oldBytes);
  }
}

function readUsageSum(r: BinaryReader, end: number, target?: UsageSum): UsageSum {
  const m = target ?? emptyUsageSum();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.bytes();
        break;
      case 16:
        m.keys = r.int64Number();
        break;
      case 24:
        m.bytes = r.int64Number();
        break;
      case 32:
        m.modRevision = r.int64Number();
        break;
      case 40:
        m.oldVersions = r.int64Number();
        break;
      case 48:
        m.oldBytes = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const SpaceUsage: {
  /**
   * Streams partial sums, which the client adds up by name. It reads no values, but requires read permission on the
   * whole prefix. Fails with "required revision has been compacted" if a compaction passes its revision.
   */
  readonly scan: ApiMethod<UsageScanRequest, UsageScanResponse>;
} = {
  scan: {
    path: "/kvorumpb.SpaceUsage/Scan",
    service: "kvorumpb.SpaceUsage",
    name: "Scan",
    requestType: UsageScanRequest,
    responseType: UsageScanResponse,
    requestStream: false,
    responseStream: true,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/space-usage/scan"],
      traffic: "read",
      audit: {"category":"access","name":"space-usage.scan","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
