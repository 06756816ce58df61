/**
 * Encodes watch responses that carry events. A response consists of an encoded header and encoded events, and
 * consecutive watchers that receive the same events share both. Watchers on different streams often have the
 * same ID too, and then share the whole response.
 */
import {
  type Event,
  type ExactInt64,
  ResponseHeader,
  type RestorePoint,
  setRestorePoint,
  WatchResponse,
  writeVarint,
} from "@kvorum/proto";
import { EMPTY } from "../../../base/lib/bytes.ts";
import { ConcatenatedMessage, type LongMessage } from "../../../base/lib/long-message.ts";
import { type Change, writeLengthDelimited } from "../change.ts";

/** The member-specific header fields. */
export interface HeaderFields {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly raftTerm: number;
  readonly restorePoint?: RestorePoint | undefined;
}

/** An upper bound on the size of a response without its events. */
export const RESPONSE_OVERHEAD_BYTES = 64;

const HEADER_TAG = 0x0a;
const WATCH_ID_TAG = 0x10;
const FRAGMENT_TAG = 0x38;
const EVENTS_TAG = 0x5a;
/** Upper bounds on the size of one field's tag and length, and on the total size of the scalar fields. */
const FIELD_OVERHEAD_BYTES = 6;
const FIELDS_BYTES_MAX = 16;
/** Limit on the encoded responses cached for sharing. */
const SHARED_BYTES_MAX = 1024 * 1024;
const SHARED_ID_MAX = 1023;
/** Beyond the cache, larger events are not copied for each watcher, because all copies would exist at once. */
const COPIED_BYTES_MAX = 16 * 1024;

/** Events are decoded only on access, because a gRPC stream sends the encoded bytes. */
export class EventsResponse implements WatchResponse {
  header: ResponseHeader | undefined;
  /** The exact ID. `setExact` would cost too much for each watcher of each change. */
  readonly id: ExactInt64;
  watchId: number;
  created = false;
  canceled = false;
  compactRevision = 0;
  cancelReason = "";
  fragment: boolean;
  /** The memory of their records may be reused once the response has been passed to its sink. */
  readonly changes: readonly Change[];
  readonly withPrevious: boolean;
  /** Set by the encoder. */
  encodedEvents: Uint8Array = EMPTY;

  constructor(
    header: ResponseHeader,
    { id, withPrevious }: { readonly id: ExactInt64; readonly withPrevious: boolean },
    changes: readonly Change[],
    fragment: boolean,
  ) {
    this.header = header;
    this.id = id;
    this.watchId = Number(id);
    this.fragment = fragment;
    this.changes = changes;
    this.withPrevious = withPrevious;
  }

  get events(): Event[] {
    return WatchResponse.decode(this.encodedEvents).events;
  }

  /** Returns the size of the events whose keys start with `prefix`. */
  bytesUnder(prefix: string): number {
    let bytes = 0;
    for (const change of this.changes) {
      if (change.key.startsWith(prefix)) bytes += change.eventBytes(this.withPrevious);
    }
    return bytes;
  }
}

/** A response whose events exist only in its encoded message, which reads them from the store. See `readEvents`. */
export class LazyResponse extends EventsResponse {
  override readonly bytesUnder: (prefix: string) => number;

  constructor(
    header: ResponseHeader,
    id: ExactInt64,
    fragment: boolean,
    bytesUnder: (prefix: string) => number,
  ) {
    super(header, { id, withPrevious: false }, [], fragment);
    this.bytesUnder = bytesUnder;
  }

  override get events(): Event[] {
    throw new Error("the events of a large revision are not in memory");
  }
}

/**
 * Caches encoded responses by watch ID, for the low IDs that streams assign. It uses an array, because a Map
 * with heavy churn retains its old tables (see `FifoQueue`).
 */
class ResponseCache {
  readonly #byId: (Uint8Array | undefined)[] = [];
  readonly #ids: number[] = [];
  #count = 0;

  get(id: ExactInt64): Uint8Array | undefined {
    return typeof id === "number" ? this.#byId[id] : undefined;
  }

  /** Ignores IDs that are out of range. The ID must not be cached yet. */
  add(id: ExactInt64, bytes: Uint8Array): void {
    if (typeof id !== "number" || id < 0 || id > SHARED_ID_MAX) return;
    this.#byId[id] = bytes;
    this.#ids[this.#count++] = id;
  }

  clear(): void {
    for (let offset = 0; offset < this.#count; offset++) this.#byId[this.#ids[offset]!] = undefined;
    this.#count = 0;
  }
}

export class ResponseEncoder {
  readonly #headerFields: () => HeaderFields;
  #header: ResponseHeader = ResponseHeader.create();
  #headerBytes: Uint8Array = Buffer.alloc(0);
  /** The last response, its encoded events, and the encoded responses that differ from it only in the watch ID. */
  #last: EventsResponse | undefined = undefined;
  #lastHeader: ResponseHeader | undefined = undefined;
  #lastEvents: Uint8Array = Buffer.alloc(0);
  readonly #lastEncoded = new ResponseCache();
  #sharedBytes = 0;

  constructor(headerFields: () => HeaderFields) {
    this.#headerFields = headerFields;
  }

  /** The result is shared between responses and must not be modified. */
  header(revision: number): ResponseHeader {
    const { clusterId, memberId, raftTerm } = this.#headerFields();
    if (this.#header.revision !== revision || this.#header.raftTerm !== raftTerm) {
      this.#header = { clusterId, memberId, revision, raftTerm };
      this.#headerBytes = ResponseHeader.encode(this.#header);
    }
    return this.#header;
  }

  /** Creates the header of a response without events. A restore cancels every watch, so events need no restore point. */
  controlHeader(revision: number): ResponseHeader {
    const header = { ...this.header(revision) };
    setRestorePoint(header, this.#headerFields().restorePoint);
    return header;
  }

  /**
   * Encodes a response, using the header from the latest `header` call. The result is shared and must not be modified.
   */
  encode(response: EventsResponse): Uint8Array | LongMessage {
    if (!this.#matchesLast(response)) {
      this.#lastEncoded.clear();
      this.#sharedBytes = 0;
      this.#last = response;
      this.#lastHeader = this.#header;
      return this.#share(response, this.#encodeFirst(response));
    }
    response.encodedEvents = this.#lastEvents;
    const shared = this.#lastEncoded.get(response.id);
    if (shared !== undefined) return shared;
    const { length } = this.#lastEvents;
    if (length > COPIED_BYTES_MAX && this.#sharedBytes + length > SHARED_BYTES_MAX) {
      return new ConcatenatedMessage([this.encodeHead(response), this.#lastEvents]);
    }
    return this.#share(response, this.#encode(response, this.#lastEvents));
  }

  #share({ id }: EventsResponse, bytes: Uint8Array): Uint8Array {
    this.#sharedBytes += bytes.length;
    if (this.#sharedBytes <= SHARED_BYTES_MAX) this.#lastEncoded.add(id, bytes);
    return bytes;
  }

  /** Encodes the events in place, because most responses have only one receiver. */
  #encodeFirst(response: EventsResponse): Uint8Array {
    const { changes, withPrevious } = response;
    const bytes = this.#allocate(sumEventBytes(changes, withPrevious));
    const start = this.#writeHead(bytes, response);
    const end = writeEvents(bytes, start, changes, withPrevious);
    this.#lastEvents = bytes.subarray(start, end);
    response.encodedEvents = this.#lastEvents;
    return bytes.subarray(0, end);
  }

  /** Encodes the fields that precede the events. */
  encodeHead(response: EventsResponse): Uint8Array {
    return this.#encode(response, new Uint8Array(0));
  }

  #matchesLast(response: EventsResponse): boolean {
    const last = this.#last;
    return (
      last !== undefined &&
      areSameChanges(last.changes, response.changes) &&
      last.withPrevious === response.withPrevious &&
      last.fragment === response.fragment &&
      this.#lastHeader === this.#header
    );
  }

  #encode(response: EventsResponse, events: Uint8Array): Uint8Array {
    const bytes = this.#allocate(events.length);
    const offset = this.#writeHead(bytes, response);
    bytes.set(events, offset);
    return bytes.subarray(0, offset + events.length);
  }

  #allocate(eventsBytes: number): Buffer {
    const headBytesMax = this.#headerBytes.length + FIELD_OVERHEAD_BYTES + FIELDS_BYTES_MAX;
    return Buffer.allocUnsafe(headBytesMax + eventsBytes);
  }

  #writeHead(bytes: Uint8Array, response: EventsResponse): number {
    let offset = writeLengthDelimited(bytes, 0, HEADER_TAG, this.#headerBytes);
    if (response.id !== 0) {
      bytes[offset++] = WATCH_ID_TAG;
      offset = writeInt64(bytes, offset, response.id);
    }
    if (response.fragment) {
      bytes[offset++] = FRAGMENT_TAG;
      bytes[offset++] = 1;
    }
    return offset;
  }
}

/** Each watcher collects the changes of a revision in its own array. */
function areSameChanges(a: readonly Change[], b: readonly Change[]): boolean {
  return a === b || (a.length === b.length && a.every((change, i) => change === b[i]));
}

/** Returns an upper bound on a change's size in a response. */
export function eventBytes(change: Change, withPrevious: boolean): number {
  return change.eventBytes(withPrevious) + FIELD_OVERHEAD_BYTES;
}

/** Includes the previous versions that the changes have. */
export function encodeEvents(changes: readonly Change[]): Uint8Array {
  const withPrevious = true;
  const bytes = Buffer.allocUnsafe(sumEventBytes(changes, withPrevious));
  return bytes.subarray(0, writeEvents(bytes, 0, changes, withPrevious));
}

function sumEventBytes(changes: readonly Change[], withPrevious: boolean): number {
  return changes.reduce((sum, change) => sum + eventBytes(change, withPrevious), 0);
}

function writeEvents(
  bytes: Uint8Array,
  start: number,
  changes: readonly Change[],
  withPrevious: boolean,
): number {
  let offset = start;
  for (const change of changes) {
    bytes[offset] = EVENTS_TAG;
    offset = writeVarint(bytes, offset + 1, change.eventBytes(withPrevious));
    offset = change.writeEvent(bytes, offset, withPrevious);
  }
  return offset;
}

function writeInt64(bytes: Uint8Array, start: number, value: ExactInt64): number {
  if (typeof value === "number" && value >= 0) return writeVarint(bytes, start, value);
  // Such a value takes more than four bytes. They hold 28 bits, and the other 36 fit in a number.
  const bits = BigInt.asUintN(64, BigInt(value));
  const low = Number(bits & 0xfff_ffffn);
  for (let i = 0; i < 4; i++) bytes[start + i] = ((low >> (7 * i)) & 127) | 128;
  return writeVarint(bytes, start + 4, Number(bits >> 28n));
}

/** A response that spans several revisions ends when it reaches either limit. */
const RESPONSE_REVISIONS_MAX = 1000;
const RESPONSE_BYTES_MAX = 1024 * 1024;

/** Returns the end of the response that starts at `start`. A response has one or more whole revisions. */
export function findResponseEnd(
  changes: readonly Change[],
  start: number,
  withPrevious: boolean,
): number {
  let revisions = 0;
  let bytes = 0;
  let end = start;
  while (end < changes.length) {
    const isNewRevision = end === start || changes[end]!.main !== changes[end - 1]!.main;
    if (isNewRevision) {
      if (revisions === RESPONSE_REVISIONS_MAX || bytes >= RESPONSE_BYTES_MAX) break;
      revisions++;
    }
    bytes += eventBytes(changes[end]!, withPrevious);
    end++;
  }
  return end;
}
