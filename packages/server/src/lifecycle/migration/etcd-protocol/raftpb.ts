/** etcd's protobuf encoding of Raft's types. The enumerations have the same numbers as in `raft/messages.ts`. */
import { BinaryReader, BinaryWriter, DecodeError } from "@kvorum/proto";
import {
  CONF_CHANGE_TYPES,
  type ConfChange,
  type ConfState,
  createConfState,
  createMessage,
  EMPTY_BYTES,
  type Entry,
  ENTRY_TYPES,
  type HardState,
  type Message,
  MESSAGE_TYPES,
  type Snapshot,
  type SnapshotMetadata,
} from "../../../raft/messages.ts";

const VARINT = 0;
const LENGTH_DELIMITED = 2;

/** A message's varint and length-delimited fields by number, each with all of its occurrences. */
export class Fields {
  readonly #values: (bigint | Uint8Array)[][] = [];

  /** Throws `DecodeError`. Byte fields alias `bytes`. */
  constructor(bytes: Uint8Array) {
    const reader = new BinaryReader(bytes);
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      const wireType = tag & 7;
      if (wireType !== VARINT && wireType !== LENGTH_DELIMITED) reader.skip(tag);
      else
        (this.#values[tag >>> 3] ??= []).push(
          wireType === VARINT ? reader.uint64() : reader.bytes(),
        );
    }
    reader.expectEnd(reader.end);
  }

  has(field: number): boolean {
    return this.#values[field] !== undefined;
  }

  ids(field: number): bigint[] {
    return (this.#values[field] ?? []).filter((value) => typeof value === "bigint");
  }

  id(field: number): bigint {
    return this.ids(field).at(-1) ?? 0n;
  }

  number(field: number): number {
    const value = Number(this.id(field));
    if (!Number.isSafeInteger(value)) throw new DecodeError(`field ${field} is out of range`);
    return value;
  }

  choice<T>(field: number, names: readonly T[]): T {
    const name = names[this.number(field)];
    if (name === undefined) throw new DecodeError(`field ${field} has an unknown value`);
    return name;
  }

  list(field: number): Uint8Array[] {
    return (this.#values[field] ?? []).filter((value) => typeof value !== "bigint");
  }

  bytes(field: number): Uint8Array {
    return this.list(field).at(-1) ?? EMPTY_BYTES;
  }

  text(field: number): string {
    return Buffer.from(this.bytes(field)).toString();
  }
}

type Value = bigint | number | Uint8Array | readonly FieldValue[];
/** A list of fields is a nested message. An undefined value is omitted. */
export type FieldValue = readonly [field: number, value: Value | undefined];

const writer = new BinaryWriter();

function writeFields(fields: readonly FieldValue[]): void {
  for (const [field, value] of fields) {
    if (value === undefined) continue;
    writer.uint32(field * 8 + (typeof value === "object" ? LENGTH_DELIMITED : VARINT));
    if (typeof value === "bigint") writer.bigint(value);
    else if (typeof value === "number") writer.uint64Number(value);
    else if (value instanceof Uint8Array) writer.bytes(value);
    else {
      const mark = writer.fork(256);
      writeFields(value);
      writer.join(mark);
    }
  }
}

export function encodeFields(fields: readonly FieldValue[]): Buffer {
  writer.reset();
  writeFields(fields);
  return writer.finish();
}

const unlessEmpty = (bytes: Uint8Array): Uint8Array | undefined =>
  bytes.length === 0 ? undefined : bytes;

export function decodeEtcdEntry(bytes: Uint8Array): Entry {
  const fields = new Fields(bytes);
  const type = fields.choice(1, ENTRY_TYPES);
  return { term: fields.number(2), index: fields.number(3), type, data: fields.bytes(4) };
}

function entryFields({ type, term, index, data }: Entry): FieldValue[] {
  return [
    [1, ENTRY_TYPES.indexOf(type)],
    [2, term],
    [3, index],
    [4, unlessEmpty(data)],
  ];
}

export function decodeEtcdHardState(bytes: Uint8Array): HardState {
  const fields = new Fields(bytes);
  return { term: fields.number(1), vote: fields.id(2), commit: fields.number(3) };
}

/** etcd never enters a joint configuration. */
export function decodeEtcdConfState(bytes: Uint8Array): ConfState {
  const fields = new Fields(bytes);
  return { ...createConfState(), voters: fields.ids(1), learners: fields.ids(2) };
}

function decodeSnapshot(bytes: Uint8Array): Snapshot {
  const fields = new Fields(bytes);
  const position = new Fields(fields.bytes(2));
  const confState = decodeEtcdConfState(position.bytes(1));
  const metadata = { index: position.number(2), term: position.number(3), confState };
  return { metadata, data: fields.bytes(1) };
}

function metadataFields({ index, term, confState }: SnapshotMetadata): FieldValue[] {
  const voters = confState.voters.map((id): FieldValue => [1, id]);
  const learners = confState.learners.map((id): FieldValue => [2, id]);
  return [
    [1, [...voters, ...learners, [5, 0]]],
    [2, index],
    [3, term],
  ];
}

export function decodeEtcdConfChange(bytes: Uint8Array): ConfChange {
  const fields = new Fields(bytes);
  const type = fields.choice(2, CONF_CHANGE_TYPES);
  return { id: fields.id(1), type, nodeId: fields.id(3), context: fields.bytes(4) };
}

export function encodeEtcdConfChange({ id, type, nodeId, context }: ConfChange): Buffer {
  return encodeFields([
    [1, id],
    [2, CONF_CHANGE_TYPES.indexOf(type)],
    [3, nodeId],
    [4, context],
  ]);
}

/** etcd carries the context of a read in an entry. */
const isRead = ({ type }: Message): boolean =>
  type === "MsgReadIndex" || type === "MsgReadIndexResp";

/** Leaves the data of entries as etcd wrote it. */
export function decodeEtcdMessage(bytes: Uint8Array): Message {
  const fields = new Fields(bytes);
  const message = createMessage(fields.choice(1, MESSAGE_TYPES), fields.id(2));
  const entries = fields.list(7).map(decodeEtcdEntry);
  message.from = fields.id(3);
  message.term = fields.number(4);
  message.logTerm = fields.number(5);
  message.index = fields.number(6);
  message.commit = fields.number(8);
  message.reject = fields.number(10) !== 0;
  message.rejectHint = fields.number(11);
  message.context = isRead(message) ? (entries[0]?.data ?? EMPTY_BYTES) : fields.bytes(12);
  if (!isRead(message)) message.entries = entries;
  // etcd 3.5 sends an empty snapshot in every message.
  if (message.type === "MsgSnap") message.snapshot = decodeSnapshot(fields.bytes(9));
  return message;
}

/** The data of the entries must already be in etcd's format. */
export function encodeEtcdMessage(message: Message): Buffer {
  const { type, snapshot, context } = message;
  const entries = isRead(message)
    ? [{ type: "EntryNormal", term: 0, index: 0, data: context } as const]
    : message.entries;
  return encodeFields([
    [1, MESSAGE_TYPES.indexOf(type)],
    [2, message.to],
    [3, message.from],
    // etcd crashes when it has to forward a read that has a term.
    [4, type === "MsgReadIndex" ? 0 : message.term],
    [5, message.logTerm],
    [6, message.index],
    ...entries.map((entry): FieldValue => [7, entryFields(entry)]),
    [8, message.commit],
    [
      9,
      snapshot && [
        [1, snapshot.data],
        [2, metadataFields(snapshot.metadata)],
      ],
    ],
    [10, Number(message.reject)],
    [11, message.rejectHint],
    [12, isRead(message) ? undefined : unlessEmpty(context)],
  ]);
}
