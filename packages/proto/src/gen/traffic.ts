// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Shows which clients load a member, and restrains them.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { ResponseHeader } from "./rpc.ts";

/** Estimated totals over `TopResponse.window_ms`, except for `watchers`. */
export interface Usage {
  /** Calls and stream messages, including those that failed. */
  requests: number;
  /** Received and sent, including watch events. */
  bytes: number;
  /** The work that the member did, in microseconds. It excludes waiting. */
  serverMicros: number;
  /** The watchers that are open now. */
  watchers: number;
  /** For a client, the leases that it granted or renewed. For a key or a prefix, the puts with a lease. */
  leases: number;
  /** The requests that a limit or a block delayed or rejected. */
  throttled: number;
}

export const Usage: MessageType<Usage> = {
  typeName: "kvorumpb.Usage",
  create: createUsage,
  write: writeUsage,
  read: readUsage,
  encode: (message) => encodeWith(message, writeUsage),
  decode: (bytes) => decodeWith(bytes, readUsage),
  fields: () => [
    { name: "requests", localName: "requests", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "bytes", localName: "bytes", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "server_micros", localName: "serverMicros", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "watchers", localName: "watchers", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "leases", localName: "leases", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "throttled", localName: "throttled", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyUsage(): Usage {
  return {
    requests: 0,
    bytes: 0,
    serverMicros: 0,
    watchers: 0,
    leases: 0,
    throttled: 0,
  };
}

function createUsage(init?: Partial<Usage>): Usage {
  if (init === undefined) {
    return emptyUsage();
  }
  return {
    requests: init.requests ?? 0,
    bytes: init.bytes ?? 0,
    serverMicros: init.serverMicros ?? 0,
    watchers: init.watchers ?? 0,
    leases: init.leases ?? 0,
    throttled: init.throttled ?? 0,
  };
}

function writeUsage(m: Usage, w: BinaryWriter): void {
  if (m.requests !== 0) {
    w.byte(8);
    w.uint64Number(m.requests);
  }
  if (m.bytes !== 0) {
    w.byte(16);
    w.uint64Number(m.bytes);
  }
  if (m.serverMicros !== 0) {
    w.byte(24);
    w.uint64Number(m.serverMicros);
  }
  if (m.watchers !== 0) {
    w.byte(32);
    w.uint64Number(m.watchers);
  }
  if (m.leases !== 0) {
    w.byte(40);
    w.uint64Number(m.leases);
  }
  if (m.throttled !== 0) {
    w.byte(48);
    w.uint64Number(m.throttled);
  }
}

function readUsage(r: BinaryReader, end: number, target?: Usage): Usage {
  const m = target ?? emptyUsage();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.requests = r.uint64Number();
        break;
      case 16:
        m.bytes = r.uint64Number();
        break;
      case 24:
        m.serverMicros = r.uint64Number();
        break;
      case 32:
        m.watchers = r.uint64Number();
        break;
      case 40:
        m.leases = r.uint64Number();
        break;
      case 48:
        m.throttled = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface TopRequest {
  order: TopRequest_Order;
  /** Each list holds this many top rows of every column; 0 means 20. */
  limit: number;
}

export const TopRequest: MessageType<TopRequest> = {
  typeName: "kvorumpb.TopRequest",
  create: createTopRequest,
  write: writeTopRequest,
  read: readTopRequest,
  encode: (message) => encodeWith(message, writeTopRequest),
  decode: (bytes) => decodeWith(bytes, readTopRequest),
  fields: () => [
    { name: "order", localName: "order", number: 1, kind: "enum", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: TopRequest_Order },
    { name: "limit", localName: "limit", number: 2, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyTopRequest(): TopRequest {
  return {
    order: 0,
    limit: 0,
  };
}

function createTopRequest(init?: Partial<TopRequest>): TopRequest {
  if (init === undefined) {
    return emptyTopRequest();
  }
  return {
    order: init.order ?? 0,
    limit: init.limit ?? 0,
  };
}

function writeTopRequest(m: TopRequest, w: BinaryWriter): void {
  if (m.order !== 0) {
    w.byte(8);
    w.int32(m.order);
  }
  if (m.limit !== 0) {
    w.byte(16);
    w.uint32(m.limit);
  }
}

function readTopRequest(r: BinaryReader, end: number, target?: TopRequest): TopRequest {
  const m = target ?? emptyTopRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.order = r.int32();
        break;
      case 16:
        m.limit = r.uint32();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export type TopRequest_Order = number;
export const TopRequest_Order = {
  SERVER_TIME: 0,
  REQUESTS: 1,
  BYTES: 2,
  WATCHERS: 3,
  LEASES: 4,
} as const;

export interface ClientUsage {
  /** The authenticated user, or else the name in the client's certificate, or else empty. */
  user: string;
  /** An IP address without a port; empty if unknown. */
  address: string;
  usage: Usage | undefined;
}

export const ClientUsage: MessageType<ClientUsage> = {
  typeName: "kvorumpb.ClientUsage",
  create: createClientUsage,
  write: writeClientUsage,
  read: readClientUsage,
  encode: (message) => encodeWith(message, writeClientUsage),
  decode: (bytes) => decodeWith(bytes, readClientUsage),
  fields: () => [
    { name: "user", localName: "user", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "address", localName: "address", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "usage", localName: "usage", number: 3, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Usage as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyClientUsage(): ClientUsage {
  return {
    user: "",
    address: "",
    usage: undefined,
  };
}

function createClientUsage(init?: Partial<ClientUsage>): ClientUsage {
  if (init === undefined) {
    return emptyClientUsage();
  }
  return {
    user: init.user ?? "",
    address: init.address ?? "",
    usage: init.usage,
  };
}

function writeClientUsage(m: ClientUsage, w: BinaryWriter): void {
  if (m.user.length !== 0) {
    w.byte(10);
    w.string(m.user);
  }
  if (m.address.length !== 0) {
    w.byte(18);
    w.string(m.address);
  }
  if (m.usage !== undefined) {
    w.byte(26);
    const mark = w.fork(0);
    writeUsage(m.usage, w);
    w.join(mark);
  }
}

function readClientUsage(r: BinaryReader, end: number, target?: ClientUsage): ClientUsage {
  const m = target ?? emptyClientUsage();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.user = r.string();
        break;
      case 18:
        m.address = r.string();
        break;
      case 26:
        m.usage = readUsage(r, r.enter(), m.usage);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface KeyUsage {
  /** A key or a prefix, cut to 256 bytes. */
  key: Uint8Array;
  usage: Usage | undefined;
}

export const KeyUsage: MessageType<KeyUsage> = {
  typeName: "kvorumpb.KeyUsage",
  create: createKeyUsage,
  write: writeKeyUsage,
  read: readKeyUsage,
  encode: (message) => encodeWith(message, writeKeyUsage),
  decode: (bytes) => decodeWith(bytes, readKeyUsage),
  fields: () => [
    { name: "key", localName: "key", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "usage", localName: "usage", number: 2, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Usage as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyKeyUsage(): KeyUsage {
  return {
    key: EMPTY_BYTES,
    usage: undefined,
  };
}

function createKeyUsage(init?: Partial<KeyUsage>): KeyUsage {
  if (init === undefined) {
    return emptyKeyUsage();
  }
  return {
    key: init.key ?? EMPTY_BYTES,
    usage: init.usage,
  };
}

function writeKeyUsage(m: KeyUsage, w: BinaryWriter): void {
  if (m.key.length !== 0) {
    w.byte(10);
    w.bytes(m.key);
  }
  if (m.usage !== undefined) {
    w.byte(18);
    const mark = w.fork(0);
    writeUsage(m.usage, w);
    w.join(mark);
  }
}

function readKeyUsage(r: BinaryReader, end: number, target?: KeyUsage): KeyUsage {
  const m = target ?? emptyKeyUsage();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.key = r.bytes();
        break;
      case 18:
        m.usage = readUsage(r, r.enter(), m.usage);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface TopResponse {
  header: ResponseHeader | undefined;
  windowMs: number;
  /** The sum over all clients, including those that are not listed. */
  total: Usage | undefined;
  clients: ClientUsage[];
  /** A prefix has at most two segments, as in /registry/pods/. */
  prefixes: KeyUsage[];
  /** Single keys. A request for a range counts only toward its prefix. */
  keys: KeyUsage[];
  /** True if the caller lacks the root role, so that rows may be missing. */
  partial: boolean;
  /** Present if the member is saturated, one client causes most of its work, and the caller may see that client. */
  dominant: ClientUsage | undefined;
  /** The share of the window in which the event loop was busy. */
  busyPercent: number;
}

export const TopResponse: MessageType<TopResponse> = {
  typeName: "kvorumpb.TopResponse",
  create: createTopResponse,
  write: writeTopResponse,
  read: readTopResponse,
  encode: (message) => encodeWith(message, writeTopResponse),
  decode: (bytes) => decodeWith(bytes, readTopResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "window_ms", localName: "windowMs", number: 2, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "total", localName: "total", number: 3, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Usage as MessageType<unknown>, enumType: undefined },
    { name: "clients", localName: "clients", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: ClientUsage as MessageType<unknown>, enumType: undefined },
    { name: "prefixes", localName: "prefixes", number: 5, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: KeyUsage as MessageType<unknown>, enumType: undefined },
    { name: "keys", localName: "keys", number: 6, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: KeyUsage as MessageType<unknown>, enumType: undefined },
    { name: "partial", localName: "partial", number: 7, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "dominant", localName: "dominant", number: 8, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ClientUsage as MessageType<unknown>, enumType: undefined },
    { name: "busy_percent", localName: "busyPercent", number: 9, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyTopResponse(): TopResponse {
  return {
    header: undefined,
    windowMs: 0,
    total: undefined,
    clients: [],
    prefixes: [],
    keys: [],
    partial: false,
    dominant: undefined,
    busyPercent: 0,
  };
}

function createTopResponse(init?: Partial<TopResponse>): TopResponse {
  if (init === undefined) {
    return emptyTopResponse();
  }
  return {
    header: init.header,
    windowMs: init.windowMs ?? 0,
    total: init.total,
    clients: init.clients ?? [],
    prefixes: init.prefixes ?? [],
    keys: init.keys ?? [],
    partial: init.partial ?? false,
    dominant: init.dominant,
    busyPercent: init.busyPercent ?? 0,
  };
}

function writeTopResponse(m: TopResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.windowMs !== 0) {
    w.byte(16);
    w.uint32(m.windowMs);
  }
  if (m.total !== undefined) {
    w.byte(26);
    const mark = w.fork(0);
    writeUsage(m.total, w);
    w.join(mark);
  }
  for (let i = 0; i < m.clients.length; i++) {
    const value = m.clients[i] as ClientUsage;
    w.byte(34);
    const mark = w.fork(0);
    writeClientUsage(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.prefixes.length; i++) {
    const value = m.prefixes[i] as KeyUsage;
    w.byte(42);
    const mark = w.fork(value.key.length + 24);
    writeKeyUsage(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.keys.length; i++) {
    const value = m.keys[i] as KeyUsage;
    w.byte(50);
    const mark = w.fork(value.key.length + 24);
    writeKeyUsage(value, w);
    w.join(mark);
  }
  if (m.partial) {
    w.byte(56);
    w.bool(m.partial);
  }
  if (m.dominant !== undefined) {
    w.byte(66);
    const mark = w.fork(0);
    writeClientUsage(m.dominant, w);
    w.join(mark);
  }
  if (m.busyPercent !== 0) {
    w.byte(72);
    w.uint32(m.busyPercent);
  }
}

function readTopResponse(r: BinaryReader, end: number, target?: TopResponse): TopResponse {
  const m = target ?? emptyTopResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 16:
        m.windowMs = r.uint32();
        break;
      case 26:
        m.total = readUsage(r, r.enter(), m.total);
        r.leave();
        break;
      case 34:
        m.clients.push(readClientUsage(r, r.enter()));
        r.leave();
        break;
      case 42:
        m.prefixes.push(readKeyUsage(r, r.enter()));
        r.leave();
        break;
      case 50:
        m.keys.push(readKeyUsage(r, r.enter()));
        r.leave();
        break;
      case 56:
        m.partial = r.bool();
        break;
      case 66:
        m.dominant = readClientUsage(r, r.enter(), m.dominant);
        r.leave();
        break;
      case 72:
        m.busyPercent = r.uint32();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Matches the connections that have all the given properties. */
export interface ClientFilter {
  /** An ID from `ConnectionInfo`, valid on one member until it restarts. */
  connection: number;
  /** An IP address, or host:port for one connection. */
  address: string;
  user: string;
}

export const ClientFilter: MessageType<ClientFilter> = {
  typeName: "kvorumpb.ClientFilter",
  create: createClientFilter,
  write: writeClientFilter,
  read: readClientFilter,
  encode: (message) => encodeWith(message, writeClientFilter),
  decode: (bytes) => decodeWith(bytes, readClientFilter),
  fields: () => [
    { name: "connection", localName: "connection", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "address", localName: "address", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "user", localName: "user", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyClientFilter(): ClientFilter {
  return {
    connection: 0,
    address: "",
    user: "",
  };
}

function createClientFilter(init?: Partial<ClientFilter>): ClientFilter {
  if (init === undefined) {
    return emptyClientFilter();
  }
  return {
    connection: init.connection ?? 0,
    address: init.address ?? "",
    user: init.user ?? "",
  };
}

function writeClientFilter(m: ClientFilter, w: BinaryWriter): void {
  if (m.connection !== 0) {
    w.byte(8);
    w.uint64Number(m.connection);
  }
  if (m.address.length !== 0) {
    w.byte(18);
    w.string(m.address);
  }
  if (m.user.length !== 0) {
    w.byte(26);
    w.string(m.user);
  }
}

function readClientFilter(r: BinaryReader, end: number, target?: ClientFilter): ClientFilter {
  const m = target ?? emptyClientFilter();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.connection = r.uint64Number();
        break;
      case 18:
        m.address = r.string();
        break;
      case 26:
        m.user = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ConnectionInfo {
  id: number;
  /** host:port. */
  address: string;
  /** The user of the latest request, as in `ClientUsage`. */
  user: string;
  /** grpc, json or v2. */
  protocol: string;
  ageMs: number;
  /** The time since the latest request. */
  idleMs: number;
  /** Calls in progress, including streams and waiting locks. */
  openCalls: number;
  watchers: number;
  /** Totals since the connection was opened. */
  requests: number;
  bytes: number;
  /** True for the connection of this call. */
  isCaller: boolean;
  /** The ranges of up to ten of its watchers. */
  watches: WatchedRange[];
}

export const ConnectionInfo: MessageType<ConnectionInfo> = {
  typeName: "kvorumpb.ConnectionInfo",
  create: createConnectionInfo,
  write: writeConnectionInfo,
  read: readConnectionInfo,
  encode: (message) => encodeWith(message, writeConnectionInfo),
  decode: (bytes) => decodeWith(bytes, readConnectionInfo),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "address", localName: "address", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "user", localName: "user", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "protocol", localName: "protocol", number: 4, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "age_ms", localName: "ageMs", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "idle_ms", localName: "idleMs", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "open_calls", localName: "openCalls", number: 7, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "watchers", localName: "watchers", number: 8, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "requests", localName: "requests", number: 9, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "bytes", localName: "bytes", number: 10, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_caller", localName: "isCaller", number: 11, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "watches", localName: "watches", number: 12, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: WatchedRange as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyConnectionInfo(): ConnectionInfo {
  return {
    id: 0,
    address: "",
    user: "",
    protocol: "",
    ageMs: 0,
    idleMs: 0,
    openCalls: 0,
    watchers: 0,
    requests: 0,
    bytes: 0,
    isCaller: false,
    watches: [],
  };
}

function createConnectionInfo(init?: Partial<ConnectionInfo>): ConnectionInfo {
  if (init === undefined) {
    return emptyConnectionInfo();
  }
  return {
    id: init.id ?? 0,
    address: init.address ?? "",
    user: init.user ?? "",
    protocol: init.protocol ?? "",
    ageMs: init.ageMs ?? 0,
    idleMs: init.idleMs ?? 0,
    openCalls: init.openCalls ?? 0,
    watchers: init.watchers ?? 0,
    requests: init.requests ?? 0,
    bytes: init.bytes ?? 0,
    isCaller: init.isCaller ?? false,
    watches: init.watches ?? [],
  };
}

function writeConnectionInfo(m: ConnectionInfo, w: BinaryWriter): void {
  if (m.id !== 0) {
    w.byte(8);
    w.uint64Number(m.id);
  }
  if (m.address.length !== 0) {
    w.byte(18);
    w.string(m.address);
  }
  if (m.user.length !== 0) {
    w.byte(26);
    w.string(m.user);
  }
  if (m.protocol.length !== 0) {
    w.byte(34);
    w.string(m.protocol);
  }
  if (m.ageMs !== 0) {
    w.byte(40);
    w.uint64Number(m.ageMs);
  }
  if (m.idleMs !== 0) {
    w.byte(48);
    w.uint64Number(m.idleMs);
  }
  if (m.openCalls !== 0) {
    w.byte(56);
    w.uint32(m.openCalls);
  }
  if (m.watchers !== 0) {
    w.byte(64);
    w.uint32(m.watchers);
  }
  if (m.requests !== 0) {
    w.byte(72);
    w.uint64Number(m.requests);
  }
  if (m.bytes !== 0) {
    w.byte(80);
    w.uint64Number(m.bytes);
  }
  if (m.isCaller) {
    w.byte(88);
    w.bool(m.isCaller);
  }
  for (let i = 0; i < m.watches.length; i++) {
    const value = m.watches[i] as WatchedRange;
    w.byte(98);
    const mark = w.fork(value.key.length + value.rangeEnd.length + 24);
    writeWatchedRange(value, w);
    w.join(mark);
  }
}

function readConnectionInfo(r: BinaryReader, end: number, target?: ConnectionInfo): ConnectionInfo {
  const m = target ?? emptyConnectionInfo();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.id = r.uint64Number();
        break;
      case 18:
        m.address = r.string();
        break;
      case 26:
        m.user = r.string();
        break;
      case 34:
        m.protocol = r.string();
        break;
      case 40:
        m.ageMs = r.uint64Number();
        break;
      case 48:
        m.idleMs = r.uint64Number();
        break;
      case 56:
        m.openCalls = r.uint32();
        break;
      case 64:
        m.watchers = r.uint32();
        break;
      case 72:
        m.requests = r.uint64Number();
        break;
      case 80:
        m.bytes = r.uint64Number();
        break;
      case 88:
        m.isCaller = r.bool();
        break;
      case 98:
        m.watches.push(readWatchedRange(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface WatchedRange {
  key: Uint8Array;
  rangeEnd: Uint8Array;
}

export const WatchedRange: MessageType<WatchedRange> = {
  typeName: "kvorumpb.WatchedRange",
  create: createWatchedRange,
  write: writeWatchedRange,
  read: readWatchedRange,
  encode: (message) => encodeWith(message, writeWatchedRange),
  decode: (bytes) => decodeWith(bytes, readWatchedRange),
  fields: () => [
    { name: "key", localName: "key", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "range_end", localName: "rangeEnd", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyWatchedRange(): WatchedRange {
  return {
    key: EMPTY_BYTES,
    rangeEnd: EMPTY_BYTES,
  };
}

function createWatchedRange(init?: Partial<WatchedRange>): WatchedRange {
  if (init === undefined) {
    return emptyWatchedRange();
  }
  return {
    key: init.key ?? EMPTY_BYTES,
    rangeEnd: init.rangeEnd ?? EMPTY_BYTES,
  };
}

function writeWatchedRange(m: WatchedRange, w: BinaryWriter): void {
  if (m.key.length !== 0) {
    w.byte(10);
    w.bytes(m.key);
  }
  if (m.rangeEnd.length !== 0) {
    w.byte(18);
    w.bytes(m.rangeEnd);
  }
}

function readWatchedRange(r: BinaryReader, end: number, target?: WatchedRange): WatchedRange {
  const m = target ?? emptyWatchedRange();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.key = r.bytes();
        break;
      case 18:
        m.rangeEnd = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A user, an address, or a user at an address, whose requests a member rejects. */
export interface ClientBlock {
  user: string;
  address: string;
  remainingMs: number;
}

export const ClientBlock: MessageType<ClientBlock> = {
  typeName: "kvorumpb.ClientBlock",
  create: createClientBlock,
  write: writeClientBlock,
  read: readClientBlock,
  encode: (message) => encodeWith(message, writeClientBlock),
  decode: (bytes) => decodeWith(bytes, readClientBlock),
  fields: () => [
    { name: "user", localName: "user", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "address", localName: "address", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "remaining_ms", localName: "remainingMs", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyClientBlock(): ClientBlock {
  return {
    user: "",
    address: "",
    remainingMs: 0,
  };
}

function createClientBlock(init?: Partial<ClientBlock>): ClientBlock {
  if (init === undefined) {
    return emptyClientBlock();
  }
  return {
    user: init.user ?? "",
    address: init.address ?? "",
    remainingMs: init.remainingMs ?? 0,
  };
}

function writeClientBlock(m: ClientBlock, w: BinaryWriter): void {
  if (m.user.length !== 0) {
    w.byte(10);
    w.string(m.user);
  }
  if (m.address.length !== 0) {
    w.byte(18);
    w.string(m.address);
  }
  if (m.remainingMs !== 0) {
    w.byte(24);
    w.uint64Number(m.remainingMs);
  }
}

function readClientBlock(r: BinaryReader, end: number, target?: ClientBlock): ClientBlock {
  const m = target ?? emptyClientBlock();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.user = r.string();
        break;
      case 18:
        m.address = r.string();
        break;
      case 24:
        m.remainingMs = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ClientListRequest {
  filter: ClientFilter | undefined;
  /** The number of connections to return, those with the most requests first; 0 means 1,000. */
  limit: number;
}

export const ClientListRequest: MessageType<ClientListRequest> = {
  typeName: "kvorumpb.ClientListRequest",
  create: createClientListRequest,
  write: writeClientListRequest,
  read: readClientListRequest,
  encode: (message) => encodeWith(message, writeClientListRequest),
  decode: (bytes) => decodeWith(bytes, readClientListRequest),
  fields: () => [
    { name: "filter", localName: "filter", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ClientFilter as MessageType<unknown>, enumType: undefined },
    { name: "limit", localName: "limit", number: 2, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyClientListRequest(): ClientListRequest {
  return {
    filter: undefined,
    limit: 0,
  };
}

function createClientListRequest(init?: Partial<ClientListRequest>): ClientListRequest {
  if (init === undefined) {
    return emptyClientListRequest();
  }
  return {
    filter: init.filter,
    limit: init.limit ?? 0,
  };
}

function writeClientListRequest(m: ClientListRequest, w: BinaryWriter): void {
  if (m.filter !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    writeClientFilter(m.filter, w);
    w.join(mark);
  }
  if (m.limit !== 0) {
    w.byte(16);
    w.uint32(m.limit);
  }
}

function readClientListRequest(r: BinaryReader, end: number, target?: ClientListRequest): ClientListRequest {
  const m = target ?? emptyClientListRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.filter = readClientFilter(r, r.enter(), m.filter);
        r.leave();
        break;
      case 16:
        m.limit = r.uint32();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ClientListResponse {
  header: ResponseHeader | undefined;
  connections: ConnectionInfo[];
  /** The number of matching connections, regardless of the limit. */
  count: number;
  blocks: ClientBlock[];
}

export const ClientListResponse: MessageType<ClientListResponse> = {
  typeName: "kvorumpb.ClientListResponse",
  create: createClientListResponse,
  write: writeClientListResponse,
  read: readClientListResponse,
  encode: (message) => encodeWith(message, writeClientListResponse),
  decode: (bytes) => decodeWith(bytes, readClientListResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "connections", localName: "connections", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: ConnectionInfo as MessageType<unknown>, enumType: undefined },
    { name: "count", localName: "count", number: 3, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "blocks", localName: "blocks", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: ClientBlock as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyClientListResponse(): ClientListResponse {
  return {
    header: undefined,
    connections: [],
    count: 0,
    blocks: [],
  };
}

function createClientListResponse(init?: Partial<ClientListResponse>): ClientListResponse {
  if (init === undefined) {
    return emptyClientListResponse();
  }
  return {
    header: init.header,
    connections: init.connections ?? [],
    count: init.count ?? 0,
    blocks: init.blocks ?? [],
  };
}

function writeClientListResponse(m: ClientListResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.connections.length; i++) {
    const value = m.connections[i] as ConnectionInfo;
    w.byte(18);
    const mark = w.fork(value.watches.length * 32 + 24);
    writeConnectionInfo(value, w);
    w.join(mark);
  }
  if (m.count !== 0) {
    w.byte(24);
    w.uint32(m.count);
  }
  for (let i = 0; i < m.blocks.length; i++) {
    const value = m.blocks[i] as ClientBlock;
    w.byte(34);
    const mark = w.fork(0);
    writeClientBlock(value, w);
    w.join(mark);
  }
}

function readClientListResponse(r: BinaryReader, end: number, target?: ClientListResponse): ClientListResponse {
  const m = target ?? emptyClientListResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.connections.push(readConnectionInfo(r, r.enter()));
        r.leave();
        break;
      case 24:
        m.count = r.uint32();
        break;
      case 34:
        m.blocks.push(readClientBlock(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ClientKillRequest {
  /** Must not be empty. */
  filter: ClientFilter | undefined;
  /**
   * Also rejects the client's requests for this long, at most one hour, because most clients reconnect at once. If the
   * filter names one connection, the block is on its user at its address. A restart of the member ends the block.
   */
  blockMs: number;
  /** Ends the blocks that match the filter's user and address, and closes nothing. */
  unblock: boolean;
}

export const ClientKillRequest: MessageType<ClientKillRequest> = {
  typeName: "kvorumpb.ClientKillRequest",
  create: createClientKillRequest,
  write: writeClientKillRequest,
  read: readClientKillRequest,
  encode: (message) => encodeWith(message, writeClientKillRequest),
  decode: (bytes) => decodeWith(bytes, readClientKillRequest),
  fields: () => [
    { name: "filter", localName: "filter", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ClientFilter as MessageType<unknown>, enumType: undefined },
    { name: "block_ms", localName: "blockMs", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "unblock", localName: "unblock", number: 3, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyClientKillRequest(): ClientKillRequest {
  return {
    filter: undefined,
    blockMs: 0,
    unblock: false,
  };
}

function createClientKillRequest(init?: Partial<ClientKillRequest>): ClientKillRequest {
  if (init === undefined) {
    return emptyClientKillRequest();
  }
  return {
    filter: init.filter,
    blockMs: init.blockMs ?? 0,
    unblock: init.unblock ?? false,
  };
}

function writeClientKillRequest(m: ClientKillRequest, w: BinaryWriter): void {
  if (m.filter !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    writeClientFilter(m.filter, w);
    w.join(mark);
  }
  if (m.blockMs !== 0) {
    w.byte(16);
    w.uint64Number(m.blockMs);
  }
  if (m.unblock) {
    w.byte(24);
    w.bool(m.unblock);
  }
}

function readClientKillRequest(r: BinaryReader, end: number, target?: ClientKillRequest): ClientKillRequest {
  const m = target ?? emptyClientKillRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.filter = readClientFilter(r, r.enter(), m.filter);
        r.leave();
        break;
      case 16:
        m.blockMs = r.uint64Number();
        break;
      case 24:
        m.unblock = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ClientKillResponse {
  header: ResponseHeader | undefined;
  /** Up to 1,000 of the closed connections. */
  connections: ConnectionInfo[];
  /** The number of closed connections. */
  count: number;
  /** The blocks that were added or ended. */
  blocks: ClientBlock[];
}

export const ClientKillResponse: MessageType<ClientKillResponse> = {
  typeName: "kvorumpb.ClientKillResponse",
  create: createClientKillResponse,
  write: writeClientKillResponse,
  read: readClientKillResponse,
  encode: (message) => encodeWith(message, writeClientKillResponse),
  decode: (bytes) => decodeWith(bytes, readClientKillResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "connections", localName: "connections", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: ConnectionInfo as MessageType<unknown>, enumType: undefined },
    { name: "count", localName: "count", number: 3, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "blocks", localName: "blocks", number: 4, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: ClientBlock as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyClientKillResponse(): ClientKillResponse {
  return {
    header: undefined,
    connections: [],
    count: 0,
    blocks: [],
  };
}

function createClientKillResponse(init?: Partial<ClientKillResponse>): ClientKillResponse {
  if (init === undefined) {
    return emptyClientKillResponse();
  }
  return {
    header: init.header,
    connections: init.connections ?? [],
    count: init.count ?? 0,
    blocks: init.blocks ?? [],
  };
}

function writeClientKillResponse(m: ClientKillResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.connections.length; i++) {
    const value = m.connections[i] as ConnectionInfo;
    w.byte(18);
    const mark = w.fork(value.watches.length * 32 + 24);
    writeConnectionInfo(value, w);
    w.join(mark);
  }
  if (m.count !== 0) {
    w.byte(24);
    w.uint32(m.count);
  }
  for (let i = 0; i < m.blocks.length; i++) {
    const value = m.blocks[i] as ClientBlock;
    w.byte(34);
    const mark = w.fork(0);
    writeClientBlock(value, w);
    w.join(mark);
  }
}

function readClientKillResponse(r: BinaryReader, end: number, target?: ClientKillResponse): ClientKillResponse {
  const m = target ?? emptyClientKillResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.connections.push(readConnectionInfo(r, r.enter()));
        r.leave();
        break;
      case 24:
        m.count = r.uint32();
        break;
      case 34:
        m.blocks.push(readClientBlock(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A user if `user` is set, and otherwise a prefix. The empty prefix covers all keys. */
export interface LimitTarget {
  user: string;
  prefix: Uint8Array;
}

export const LimitTarget: MessageType<LimitTarget> = {
  typeName: "kvorumpb.LimitTarget",
  create: createLimitTarget,
  write: writeLimitTarget,
  read: readLimitTarget,
  encode: (message) => encodeWith(message, writeLimitTarget),
  decode: (bytes) => decodeWith(bytes, readLimitTarget),
  fields: () => [
    { name: "user", localName: "user", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "prefix", localName: "prefix", number: 2, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyLimitTarget(): LimitTarget {
  return {
    user: "",
    prefix: EMPTY_BYTES,
  };
}

function createLimitTarget(init?: Partial<LimitTarget>): LimitTarget {
  if (init === undefined) {
    return emptyLimitTarget();
  }
  return {
    user: init.user ?? "",
    prefix: init.prefix ?? EMPTY_BYTES,
  };
}

function writeLimitTarget(m: LimitTarget, w: BinaryWriter): void {
  if (m.user.length !== 0) {
    w.byte(10);
    w.string(m.user);
  }
  if (m.prefix.length !== 0) {
    w.byte(18);
    w.bytes(m.prefix);
  }
}

function readLimitTarget(r: BinaryReader, end: number, target?: LimitTarget): LimitTarget {
  const m = target ?? emptyLimitTarget();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.user = r.string();
        break;
      case 18:
        m.prefix = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Each member enforces a limit on the requests that it receives. */
export interface Limit {
  target: LimitTarget | undefined;
  /** 0 means unlimited. */
  requestsPerSecond: number;
  /** Requests and responses together; 0 means unlimited. */
  bytesPerSecond: number;
  mode: Limit_Mode;
}

export const Limit: MessageType<Limit> = {
  typeName: "kvorumpb.Limit",
  create: createLimit,
  write: writeLimit,
  read: readLimit,
  encode: (message) => encodeWith(message, writeLimit),
  decode: (bytes) => decodeWith(bytes, readLimit),
  fields: () => [
    { name: "target", localName: "target", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: LimitTarget as MessageType<unknown>, enumType: undefined },
    { name: "requests_per_second", localName: "requestsPerSecond", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "bytes_per_second", localName: "bytesPerSecond", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "mode", localName: "mode", number: 4, kind: "enum", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: Limit_Mode },
  ],
};

function emptyLimit(): Limit {
  return {
    target: undefined,
    requestsPerSecond: 0,
    bytesPerSecond: 0,
    mode: 0,
  };
}

function createLimit(init?: Partial<Limit>): Limit {
  if (init === undefined) {
    return emptyLimit();
  }
  return {
    target: init.target,
    requestsPerSecond: init.requestsPerSecond ?? 0,
    bytesPerSecond: init.bytesPerSecond ?? 0,
    mode: init.mode ?? 0,
  };
}

function writeLimit(m: Limit, w: BinaryWriter): void {
  if (m.target !== undefined) {
    w.byte(10);
    const mark = w.fork(m.target.prefix.length + 24);
    writeLimitTarget(m.target, w);
    w.join(mark);
  }
  if (m.requestsPerSecond !== 0) {
    w.byte(16);
    w.uint64Number(m.requestsPerSecond);
  }
  if (m.bytesPerSecond !== 0) {
    w.byte(24);
    w.uint64Number(m.bytesPerSecond);
  }
  if (m.mode !== 0) {
    w.byte(32);
    w.int32(m.mode);
  }
}

function readLimit(r: BinaryReader, end: number, target?: Limit): Limit {
  const m = target ?? emptyLimit();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.target = readLimitTarget(r, r.enter(), m.target);
        r.leave();
        break;
      case 16:
        m.requestsPerSecond = r.uint64Number();
        break;
      case 24:
        m.bytesPerSecond = r.uint64Number();
        break;
      case 32:
        m.mode = r.int32();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export type Limit_Mode = number;
export const Limit_Mode = {
  ENFORCE: 0,
  /** Counts and logs the requests over the limit, but serves them. */
  REPORT: 1,
  /** For a prefix, without rates: no limit applies to a request whose keys all lie in exempt prefixes. */
  EXEMPT: 2,
} as const;

/** The counts are those of the responding member, since it started or the limit last changed. */
export interface LimitState {
  limit: Limit | undefined;
  delayed: number;
  rejected: number;
  reported: number;
  /** True if the limit has rejected a request in the last minute. Since 0.5.0. */
  rejecting: boolean;
}

export const LimitState: MessageType<LimitState> = {
  typeName: "kvorumpb.LimitState",
  create: createLimitState,
  write: writeLimitState,
  read: readLimitState,
  encode: (message) => encodeWith(message, writeLimitState),
  decode: (bytes) => decodeWith(bytes, readLimitState),
  fields: () => [
    { name: "limit", localName: "limit", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Limit as MessageType<unknown>, enumType: undefined },
    { name: "delayed", localName: "delayed", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "rejected", localName: "rejected", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "reported", localName: "reported", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "rejecting", localName: "rejecting", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyLimitState(): LimitState {
  return {
    limit: undefined,
    delayed: 0,
    rejected: 0,
    reported: 0,
    rejecting: false,
  };
}

function createLimitState(init?: Partial<LimitState>): LimitState {
  if (init === undefined) {
    return emptyLimitState();
  }
  return {
    limit: init.limit,
    delayed: init.delayed ?? 0,
    rejected: init.rejected ?? 0,
    reported: init.reported ?? 0,
    rejecting: init.rejecting ?? false,
  };
}

function writeLimitState(m: LimitState, w: BinaryWriter): void {
  if (m.limit !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    writeLimit(m.limit, w);
    w.join(mark);
  }
  if (m.delayed !== 0) {
    w.byte(16);
    w.uint64Number(m.delayed);
  }
  if (m.rejected !== 0) {
    w.byte(24);
    w.uint64Number(m.rejected);
  }
  if (m.reported !== 0) {
    w.byte(32);
    w.uint64Number(m.reported);
  }
  if (m.rejecting) {
    w.byte(40);
    w.bool(m.rejecting);
  }
}

function readLimitState(r: BinaryReader, end: number, target?: LimitState): LimitState {
  const m = target ?? emptyLimitState();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.limit = readLimit(r, r.enter(), m.limit);
        r.leave();
        break;
      case 16:
        m.delayed = r.uint64Number();
        break;
      case 24:
        m.rejected = r.uint64Number();
        break;
      case 32:
        m.reported = r.uint64Number();
        break;
      case 40:
        m.rejecting = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface LimitSetRequest {
  limit: Limit | undefined;
}

export const LimitSetRequest: MessageType<LimitSetRequest> = {
  typeName: "kvorumpb.LimitSetRequest",
  create: createLimitSetRequest,
  write: writeLimitSetRequest,
  read: readLimitSetRequest,
  encode: (message) => encodeWith(message, writeLimitSetRequest),
  decode: (bytes) => decodeWith(bytes, readLimitSetRequest),
  fields: () => [
    { name: "limit", localName: "limit", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Limit as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyLimitSetRequest(): LimitSetRequest {
  return {
    limit: undefined,
  };
}

function createLimitSetRequest(init?: Partial<LimitSetRequest>): LimitSetRequest {
  if (init === undefined) {
    return emptyLimitSetRequest();
  }
  return {
    limit: init.limit,
  };
}

function writeLimitSetRequest(m: LimitSetRequest, w: BinaryWriter): void {
  if (m.limit !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    writeLimit(m.limit, w);
    w.join(mark);
  }
}

function readLimitSetRequest(r: BinaryReader, end: number, target?: LimitSetRequest): LimitSetRequest {
  const m = target ?? emptyLimitSetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.limit = readLimit(r, r.enter(), m.limit);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface LimitUnsetRequest {
  target: LimitTarget | undefined;
}

export const LimitUnsetRequest: MessageType<LimitUnsetRequest> = {
  typeName: "kvorumpb.LimitUnsetRequest",
  create: createLimitUnsetRequest,
  write: writeLimitUnsetRequest,
  read: readLimitUnsetRequest,
  encode: (message) => encodeWith(message, writeLimitUnsetRequest),
  decode: (bytes) => decodeWith(bytes, readLimitUnsetRequest),
  fields: () => [
    { name: "target", localName: "target", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: LimitTarget as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyLimitUnsetRequest(): LimitUnsetRequest {
  return {
    target: undefined,
  };
}

function createLimitUnsetRequest(init?: Partial<LimitUnsetRequest>): LimitUnsetRequest {
  if (init === undefined) {
    return emptyLimitUnsetRequest();
  }
  return {
    target: init.target,
  };
}

function writeLimitUnsetRequest(m: LimitUnsetRequest, w: BinaryWriter): void {
  if (m.target !== undefined) {
    w.byte(10);
    const mark = w.fork(m.target.prefix.length + 24);
    writeLimitTarget(m.target, w);
    w.join(mark);
  }
}

function readLimitUnsetRequest(r: BinaryReader, end: number, target?: LimitUnsetRequest): LimitUnsetRequest {
  const m = target ?? emptyLimitUnsetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.target = readLimitTarget(r, r.enter(), m.target);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface LimitListRequest {
}

export const LimitListRequest: MessageType<LimitListRequest> = {
  typeName: "kvorumpb.LimitListRequest",
  create: createLimitListRequest,
  write: writeLimitListRequest,
  read: readLimitListRequest,
  encode: (message) => encodeWith(message, writeLimitListRequest),
  decode: (bytes) => decodeWith(bytes, readLimitListRequest),
  fields: () => [
  ],
};

function createLimitListRequest(): LimitListRequest {
  return {};
}

function writeLimitListRequest(_m: LimitListRequest, _w: BinaryWriter): void {
}

function readLimitListRequest(r: BinaryReader, end: number, target?: LimitListRequest): LimitListRequest {
  const m = target ?? createLimitListRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface LimitListResponse {
  header: ResponseHeader | undefined;
  limits: LimitState[];
}

export const LimitListResponse: MessageType<LimitListResponse> = {
  typeName: "kvorumpb.LimitListResponse",
  create: createLimitListResponse,
  write: writeLimitListResponse,
  read: readLimitListResponse,
  encode: (message) => encodeWith(message, writeLimitListResponse),
  decode: (bytes) => decodeWith(bytes, readLimitListResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "limits", localName: "limits", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: LimitState as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyLimitListResponse(): LimitListResponse {
  return {
    header: undefined,
    limits: [],
  };
}

function createLimitListResponse(init?: Partial<LimitListResponse>): LimitListResponse {
  if (init === undefined) {
    return emptyLimitListResponse();
  }
  return {
    header: init.header,
    limits: init.limits ?? [],
  };
}

function writeLimitListResponse(m: LimitListResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.limits.length; i++) {
    const value = m.limits[i] as LimitState;
    w.byte(18);
    const mark = w.fork(0);
    writeLimitState(value, w);
    w.join(mark);
  }
}

function readLimitListResponse(r: BinaryReader, end: number, target?: LimitListResponse): LimitListResponse {
  const m = target ?? emptyLimitListResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.limits.push(readLimitState(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Rejects any request that would delete more than `keys_max` keys under the prefix. */
export interface Protection {
  prefix: Uint8Array;
  /** At least 1. */
  keysMax: number;
}

export const Protection: MessageType<Protection> = {
  typeName: "kvorumpb.Protection",
  create: createProtection,
  write: writeProtection,
  read: readProtection,
  encode: (message) => encodeWith(message, writeProtection),
  decode: (bytes) => decodeWith(bytes, readProtection),
  fields: () => [
    { name: "prefix", localName: "prefix", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "keys_max", localName: "keysMax", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyProtection(): Protection {
  return {
    prefix: EMPTY_BYTES,
    keysMax: 0,
  };
}

function createProtection(init?: Partial<Protection>): Protection {
  if (init === undefined) {
    return emptyProtection();
  }
  return {
    prefix: init.prefix ?? EMPTY_BYTES,
    keysMax: init.keysMax ?? 0,
  };
}

function writeProtection(m: Protection, w: BinaryWriter): void {
  if (m.prefix.length !== 0) {
    w.byte(10);
    w.bytes(m.prefix);
  }
  if (m.keysMax !== 0) {
    w.byte(16);
    w.uint64Number(m.keysMax);
  }
}

function readProtection(r: BinaryReader, end: number, target?: Protection): Protection {
  const m = target ?? emptyProtection();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.prefix = r.bytes();
        break;
      case 16:
        m.keysMax = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ProtectionSetRequest {
  protection: Protection | undefined;
}

export const ProtectionSetRequest: MessageType<ProtectionSetRequest> = {
  typeName: "kvorumpb.ProtectionSetRequest",
  create: createProtectionSetRequest,
  write: writeProtectionSetRequest,
  read: readProtectionSetRequest,
  encode: (message) => encodeWith(message, writeProtectionSetRequest),
  decode: (bytes) => decodeWith(bytes, readProtectionSetRequest),
  fields: () => [
    { name: "protection", localName: "protection", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: Protection as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyProtectionSetRequest(): ProtectionSetRequest {
  return {
    protection: undefined,
  };
}

function createProtectionSetRequest(init?: Partial<ProtectionSetRequest>): ProtectionSetRequest {
  if (init === undefined) {
    return emptyProtectionSetRequest();
  }
  return {
    protection: init.protection,
  };
}

function writeProtectionSetRequest(m: ProtectionSetRequest, w: BinaryWriter): void {
  if (m.protection !== undefined) {
    w.byte(10);
    const mark = w.fork(m.protection.prefix.length + 24);
    writeProtection(m.protection, w);
    w.join(mark);
  }
}

function readProtectionSetRequest(r: BinaryReader, end: number, target?: ProtectionSetRequest): ProtectionSetRequest {
  const m = target ?? emptyProtectionSetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.protection = readProtection(r, r.enter(), m.protection);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ProtectionUnsetRequest {
  prefix: Uint8Array;
}

export const ProtectionUnsetRequest: MessageType<ProtectionUnsetRequest> = {
  typeName: "kvorumpb.ProtectionUnsetRequest",
  create: createProtectionUnsetRequest,
  write: writeProtectionUnsetRequest,
  read: readProtectionUnsetRequest,
  encode: (message) => encodeWith(message, writeProtectionUnsetRequest),
  decode: (bytes) => decodeWith(bytes, readProtectionUnsetRequest),
  fields: () => [
    { name: "prefix", localName: "prefix", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyProtectionUnsetRequest(): ProtectionUnsetRequest {
  return {
    prefix: EMPTY_BYTES,
  };
}

function createProtectionUnsetRequest(init?: Partial<ProtectionUnsetRequest>): ProtectionUnsetRequest {
  if (init === undefined) {
    return emptyProtectionUnsetRequest();
  }
  return {
    prefix: init.prefix ?? EMPTY_BYTES,
  };
}

function writeProtectionUnsetRequest(m: ProtectionUnsetRequest, w: BinaryWriter): void {
  if (m.prefix.length !== 0) {
    w.byte(10);
    w.bytes(m.prefix);
  }
}

function readProtectionUnsetRequest(r: BinaryReader, end: number, target?: ProtectionUnsetRequest): ProtectionUnsetRequest {
  const m = target ?? emptyProtectionUnsetRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.prefix = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface ProtectionListRequest {
}

export const ProtectionListRequest: MessageType<ProtectionListRequest> = {
  typeName: "kvorumpb.ProtectionListRequest",
  create: createProtectionListRequest,
  write: writeProtectionListRequest,
  read: readProtectionListRequest,
  encode: (message) => encodeWith(message, writeProtectionListRequest),
  decode: (bytes) => decodeWith(bytes, readProtectionListRequest),
  fields: () => [
  ],
};

function createProtectionListRequest(): ProtectionListRequest {
  return {};
}

function writeProtectionListRequest(_m: ProtectionListRequest, _w: BinaryWriter): void {
}

function readProtectionListRequest(r: BinaryReader, end: number, target?: ProtectionListRequest): ProtectionListRequest {
  const m = target ?? createProtectionListRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface ProtectionListResponse {
  header: ResponseHeader | undefined;
  protections: Protection[];
}

export const ProtectionListResponse: MessageType<ProtectionListResponse> = {
  typeName: "kvorumpb.ProtectionListResponse",
  create: createProtectionListResponse,
  write: writeProtectionListResponse,
  read: readProtectionListResponse,
  encode: (message) => encodeWith(message, writeProtectionListResponse),
  decode: (bytes) => decodeWith(bytes, readProtectionListResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "protections", localName: "protections", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Protection as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyProtectionListResponse(): ProtectionListResponse {
  return {
    header: undefined,
    protections: [],
  };
}

function createProtectionListResponse(init?: Partial<ProtectionListResponse>): ProtectionListResponse {
  if (init === undefined) {
    return emptyProtectionListResponse();
  }
  return {
    header: init.header,
    protections: init.protections ?? [],
  };
}

function writeProtectionListResponse(m: ProtectionListResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.protections.length; i++) {
    const value = m.protections[i] as Protection;
    w.byte(18);
    const mark = w.fork(value.prefix.length + 24);
    writeProtection(value, w);
    w.join(mark);
  }
}

function readProtectionListResponse(r: BinaryReader, end: number, target?: ProtectionListResponse): ProtectionListResponse {
  const m = target ?? emptyProtectionListResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.protections.push(readProtection(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RuleChangeResponse {
  header: ResponseHeader | undefined;
}

export const RuleChangeResponse: MessageType<RuleChangeResponse> = {
  typeName: "kvorumpb.RuleChangeResponse",
  create: createRuleChangeResponse,
  write: writeRuleChangeResponse,
  read: readRuleChangeResponse,
  encode: (message) => encodeWith(message, writeRuleChangeResponse),
  decode: (bytes) => decodeWith(bytes, readRuleChangeResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyRuleChangeResponse(): RuleChangeResponse {
  return {
    header: undefined,
  };
}

function createRuleChangeResponse(init?: Partial<RuleChangeResponse>): RuleChangeResponse {
  if (init === undefined) {
    return emptyRuleChangeResponse();
  }
  return {
    header: init.header,
  };
}

function writeRuleChangeResponse(m: RuleChangeResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
}

function readRuleChangeResponse(r: BinaryReader, end: number, target?: RuleChangeResponse): RuleChangeResponse {
  const m = target ?? emptyRuleChangeResponse();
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

export const Traffic: {
  /**
   * Returns the heaviest clients, prefixes and keys of the last few seconds. A user without the root role sees only
   * its own clients, and the prefixes and keys that it may read.
   */
  readonly top: ApiMethod<TopRequest, TopResponse>;
  /** Lists open connections. A user without the root role sees only its own. */
  readonly clientList: ApiMethod<ClientListRequest, ClientListResponse>;
  /** Closes connections, except the caller's. Requires the root role. */
  readonly clientKill: ApiMethod<ClientKillRequest, ClientKillResponse>;
  /** Adds a limit, or replaces the one with the same target. */
  readonly limitSet: ApiMethod<LimitSetRequest, RuleChangeResponse>;
  /** Fails with NotFound if the target has no limit. */
  readonly limitUnset: ApiMethod<LimitUnsetRequest, RuleChangeResponse>;
  readonly limitList: ApiMethod<LimitListRequest, LimitListResponse>;
  /** Adds a protection, or replaces the one with the same prefix. */
  readonly protectionSet: ApiMethod<ProtectionSetRequest, RuleChangeResponse>;
  /** Fails with NotFound if the prefix is not protected. */
  readonly protectionUnset: ApiMethod<ProtectionUnsetRequest, RuleChangeResponse>;
  /** Lists those that overlap the caller's permissions. */
  readonly protectionList: ApiMethod<ProtectionListRequest, ProtectionListResponse>;
} = {
  top: {
    path: "/kvorumpb.Traffic/Top",
    service: "kvorumpb.Traffic",
    name: "Top",
    requestType: TopRequest,
    responseType: TopResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/traffic/top"],
      traffic: "admin",
      audit: {"category":"access","name":"top","hasSecrets":false,"isInvited":false},
      isOnLearner: true,
    },
  },
  clientList: {
    path: "/kvorumpb.Traffic/ClientList",
    service: "kvorumpb.Traffic",
    name: "ClientList",
    requestType: ClientListRequest,
    responseType: ClientListResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/client/list"],
      traffic: "admin",
      audit: {"category":"access","name":"client.list","hasSecrets":false,"isInvited":false},
      isOnLearner: true,
    },
  },
  clientKill: {
    path: "/kvorumpb.Traffic/ClientKill",
    service: "kvorumpb.Traffic",
    name: "ClientKill",
    requestType: ClientKillRequest,
    responseType: ClientKillResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/client/kill"],
      traffic: "admin",
      audit: {"category":"admin","name":"client.kill","hasSecrets":false,"isInvited":false},
      isOnLearner: true,
    },
  },
  limitSet: {
    path: "/kvorumpb.Traffic/LimitSet",
    service: "kvorumpb.Traffic",
    name: "LimitSet",
    requestType: LimitSetRequest,
    responseType: RuleChangeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/limit/set"],
      traffic: "admin",
      audit: {"category":"admin","name":"limit.set","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  limitUnset: {
    path: "/kvorumpb.Traffic/LimitUnset",
    service: "kvorumpb.Traffic",
    name: "LimitUnset",
    requestType: LimitUnsetRequest,
    responseType: RuleChangeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/limit/unset"],
      traffic: "admin",
      audit: {"category":"admin","name":"limit.unset","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  limitList: {
    path: "/kvorumpb.Traffic/LimitList",
    service: "kvorumpb.Traffic",
    name: "LimitList",
    requestType: LimitListRequest,
    responseType: LimitListResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/limit/list"],
      traffic: "admin",
      audit: {"category":"access","name":"limit.list","hasSecrets":false,"isInvited":false},
      isOnLearner: true,
    },
  },
  protectionSet: {
    path: "/kvorumpb.Traffic/ProtectionSet",
    service: "kvorumpb.Traffic",
    name: "ProtectionSet",
    requestType: ProtectionSetRequest,
    responseType: RuleChangeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/protection/set"],
      traffic: "admin",
      audit: {"category":"admin","name":"protection.set","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  protectionUnset: {
    path: "/kvorumpb.Traffic/ProtectionUnset",
    service: "kvorumpb.Traffic",
    name: "ProtectionUnset",
    requestType: ProtectionUnsetRequest,
    responseType: RuleChangeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/protection/unset"],
      traffic: "admin",
      audit: {"category":"admin","name":"protection.unset","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  protectionList: {
    path: "/kvorumpb.Traffic/ProtectionList",
    service: "kvorumpb.Traffic",
    name: "ProtectionList",
    requestType: ProtectionListRequest,
    responseType: ProtectionListResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/protection/list"],
      traffic: "admin",
      audit: {"category":"access","name":"protection.list","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
