/**
 * Requests as stored in the log: etcd's `InternalRaftRequest`, with exactly one request field set. In memory a request
 * is a kind plus a message, because an object with a field for every kind would dominate the cost of a put.
 */
import {
  BinaryReader,
  BinaryWriter,
  InternalRaftRequest,
  type MessageType,
  RequestHeader,
} from "@kvorum/proto";
import { ANONYMOUS, type Caller, isMember, MEMBER } from "../auth/caller.ts";
import { fail } from "../../base/lib/assert.ts";
import { ENTRY_KINDS, type RaftRequestKind, type RaftRequestKinds } from "./entry-kinds.ts";
import { readEtcdMark, withEtcdMark } from "./etcd-mark.ts";

export type * from "./entry-kinds.ts";

export type RaftRequest = {
  [K in RaftRequestKind]: {
    readonly kind: K;
    readonly message: RaftRequestKinds[K]["message"];
    /** The caller, as authenticated by the proposing member. */
    readonly caller: Caller;
    /** When the proposing member received the request, in ms since the Unix epoch. Undefined or 0 if not recorded. */
    readonly timeMs?: number;
    /** Present if etcd members also apply the entry: see `etcd-mark.ts`. */
    readonly etcdMinor?: number;
  };
}[RaftRequestKind];

/** The decoded data of an entry. */
export interface LoggedRequest {
  readonly id: bigint;
  /** Undefined for a request that this build does not support. */
  readonly request: RaftRequest | undefined;
}

interface RequestField {
  readonly kind: RaftRequestKind;
  readonly type: MessageType<unknown>;
  readonly tag: number;
}

const LENGTH_DELIMITED = 2;

function makeTag(number: number, wireType: number): number {
  return number * 8 + wireType;
}

const fields = InternalRaftRequest.fields();
const requestFields: readonly RequestField[] = fields.flatMap(
  ({ localName, number, messageType: type }) =>
    Object.hasOwn(ENTRY_KINDS, localName) && type !== undefined
      ? [{ kind: localName as RaftRequestKind, type, tag: makeTag(number, LENGTH_DELIMITED) }]
      : [],
);
const fieldByKind = new Map(requestFields.map((field) => [field.kind, field]));
const fieldByTag = new Map(requestFields.map((field) => [field.tag, field]));
const ID_TAG = makeTag(fields.find(({ localName }) => localName === "ID")!.number, 0);
const HEADER_TAG = makeTag(
  fields.find(({ localName }) => localName === "header")!.number,
  LENGTH_DELIMITED,
);
const EARLY_CAUSE_TAG = makeTag(
  fields.find(({ localName }) => localName === "earlyCompactionCause")!.number,
  LENGTH_DELIMITED,
);

/** Expected lengths, used to reserve space for the length prefixes. A wrong guess costs a copy. */
const HEADER_BYTES = 40;
const MESSAGE_BYTES = 512;

const writer = new BinaryWriter();

/** The caller owns the returned bytes, which start with a copy of `prefix`. */
export function encodeRaftRequest(id: bigint, request: RaftRequest, prefix?: Uint8Array): Buffer {
  const { kind, message } = request;
  const field = fieldByKind.get(kind) ?? fail(`no field for requests of kind ${kind}`);
  writer.reset();
  if (prefix !== undefined) writer.raw(prefix);
  // Write fields in field-number order, as Go does.
  if (field.tag > HEADER_TAG) writeHeader(id, request);
  writer.uint32(field.tag);
  const mark = writer.fork(MESSAGE_BYTES);
  field.type.write(message, writer);
  writer.join(mark);
  if (field.tag < HEADER_TAG) writeHeader(id, request);
  if (kind === "compaction" && message.earlyCause !== undefined) {
    writer.uint32(EARLY_CAUSE_TAG);
    writer.string(message.earlyCause);
  }
  const { etcdMinor } = request;
  return etcdMinor === undefined
    ? writer.finish()
    : withEtcdMark({ timeMs: 0, etcdMinor }, writer.finish());
}

/** Returns the size of the entry without the marks, the timestamp and the client's identity, which etcd does not log. */
export function sizeInEtcd(id: bigint, { kind, message, caller }: RaftRequest): number {
  const plain = { kind, message, caller: { ...caller, client: undefined } };
  return encodeRaftRequest(id, plain as RaftRequest).length;
}

/** etcd's header has no field for the kind of caller. */
function denotesMember(user: string, authRevision: number): boolean {
  return authRevision === MEMBER.authRevision && user === MEMBER.user;
}

function writeHeader(id: bigint, { caller, timeMs: time = 0 }: RaftRequest): void {
  const { user, authRevision, client } = caller;
  // A client without an auth revision has not authenticated, and must not come out of the log as a member.
  const username = denotesMember(user, authRevision) && !isMember(caller) ? "" : user;
  const clientAddress = client?.address ?? "";
  const clientName = client?.name ?? "";
  writer.uint32(HEADER_TAG);
  const mark = writer.fork(HEADER_BYTES);
  RequestHeader.write({ ID: id, username, authRevision, time, clientAddress, clientName }, writer);
  writer.join(mark);
}

/**
 * Throws `DecodeError`. The returned message aliases `data`. Nesting is not limited here, because a committed entry must
 * be applied whichever limit its proposer had, be that an earlier release or etcd.
 */
export function decodeRaftRequest(data: Uint8Array): LoggedRequest {
  const reader = new BinaryReader(data, Infinity);
  let id = 0n;
  let header: RequestHeader | undefined;
  let kind: RaftRequestKind | undefined;
  let message: unknown;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const field = fieldByTag.get(tag);
    if (field !== undefined) {
      kind = field.kind;
      message = readNested(reader, field.type);
    } else if (tag === HEADER_TAG) {
      header = readNested(reader, RequestHeader);
    } else if (tag === ID_TAG) {
      id = reader.uint64();
    } else if (tag === EARLY_CAUSE_TAG && kind === "compaction") {
      message = { ...(message as object), earlyCause: reader.string() };
    } else {
      reader.skip(tag);
    }
  }
  reader.expectEnd(reader.end);
  if (header !== undefined) id = header.ID;
  if (kind === undefined) return { id, request: undefined };
  const request = { kind, message, caller: toCaller(header), timeMs: header?.time ?? 0 };
  const mark = readEtcdMark(data);
  if (mark === undefined) return { id, request: request as RaftRequest };
  const marked = { ...request, ...mark, timeMs: request.timeMs || mark.timeMs };
  return { id, request: marked as RaftRequest };
}

/** For readers that come before apply, or stop short of it. Only apply reports an entry that cannot be decoded. */
export function tryDecodeRaftRequest(data: Uint8Array): LoggedRequest | undefined {
  try {
    return decodeRaftRequest(data);
  } catch {
    return undefined;
  }
}

/** Returns the kind without decoding the request, or undefined if this release does not support it. */
export function peekRequestKind(data: Uint8Array): RaftRequestKind | undefined {
  const reader = new BinaryReader(data);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    const field = fieldByTag.get(tag);
    if (field !== undefined) return field.kind;
    reader.skip(tag);
  }
  return undefined;
}

function toCaller(header: RequestHeader | undefined): Caller {
  if (header === undefined) return ANONYMOUS;
  const { username: user, authRevision, clientAddress: address, clientName: name } = header;
  const kind = denotesMember(user, authRevision) ? "member" : "client";
  if (address !== "" || name !== "") return { kind, user, authRevision, client: { address, name } };
  return user === "" && authRevision === 0 ? ANONYMOUS : { kind, user, authRevision };
}

function readNested<T>(reader: BinaryReader, type: MessageType<T>): T {
  const end = reader.enter();
  const message = type.read(reader, end);
  reader.leave();
  return message;
}

/** False for a login under etcd's rules, whose token is known only once the entry is applied. */
export function hasTokenHash(login: RaftRequest): boolean {
  return login.etcdMinor === undefined;
}
