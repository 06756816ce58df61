// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Raft's types as etcd sends and stores them, for a cluster that is shared with etcd.
import type { MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith, EMPTY_BYTES } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";

export interface RaftEntry {
  type: number;
  term: number;
  index: number;
  data: Uint8Array;
}

export const RaftEntry: MessageType<RaftEntry> = {
  typeName: "raftpb.RaftEntry",
  create: createRaftEntry,
  write: writeRaftEntry,
  read: readRaftEntry,
  encode: (message) => encodeWith(message, writeRaftEntry),
  decode: (bytes) => decodeWith(bytes, readRaftEntry),
  fields: () => [
    { name: "type", localName: "type", number: 1, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "term", localName: "term", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "index", localName: "index", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "data", localName: "data", number: 4, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRaftEntry(): RaftEntry {
  return {
    type: 0,
    term: 0,
    index: 0,
    data: EMPTY_BYTES,
  };
}

function createRaftEntry(init?: Partial<RaftEntry>): RaftEntry {
  if (init === undefined) {
    return emptyRaftEntry();
  }
  return {
    type: init.type ?? 0,
    term: init.term ?? 0,
    index: init.index ?? 0,
    data: init.data ?? EMPTY_BYTES,
  };
}

function writeRaftEntry(m: RaftEntry, w: BinaryWriter): void {
  w.byte(8);
  w.uint32(m.type);
  w.byte(16);
  w.uint64Number(m.term);
  w.byte(24);
  w.uint64Number(m.index);
  if (m.data.length !== 0) {
    w.byte(34);
    w.bytes(m.data);
  }
}

function readRaftEntry(r: BinaryReader, end: number, target?: RaftEntry): RaftEntry {
  const m = target ?? emptyRaftEntry();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.type = r.uint32();
        break;
      case 16:
        m.term = r.uint64Number();
        break;
      case 24:
        m.index = r.uint64Number();
        break;
      case 34:
        m.data = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RaftHardState {
  term: number;
  vote: bigint;
  commit: number;
}

export const RaftHardState: MessageType<RaftHardState> = {
  typeName: "raftpb.RaftHardState",
  create: createRaftHardState,
  write: writeRaftHardState,
  read: readRaftHardState,
  encode: (message) => encodeWith(message, writeRaftHardState),
  decode: (bytes) => decodeWith(bytes, readRaftHardState),
  fields: () => [
    { name: "term", localName: "term", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "vote", localName: "vote", number: 2, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "commit", localName: "commit", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRaftHardState(): RaftHardState {
  return {
    term: 0,
    vote: 0n,
    commit: 0,
  };
}

function createRaftHardState(init?: Partial<RaftHardState>): RaftHardState {
  if (init === undefined) {
    return emptyRaftHardState();
  }
  return {
    term: init.term ?? 0,
    vote: init.vote ?? 0n,
    commit: init.commit ?? 0,
  };
}

function writeRaftHardState(m: RaftHardState, w: BinaryWriter): void {
  w.byte(8);
  w.uint64Number(m.term);
  w.byte(16);
  w.bigint(m.vote);
  w.byte(24);
  w.uint64Number(m.commit);
}

function readRaftHardState(r: BinaryReader, end: number, target?: RaftHardState): RaftHardState {
  const m = target ?? emptyRaftHardState();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.term = r.uint64Number();
        break;
      case 16:
        m.vote = r.uint64();
        break;
      case 24:
        m.commit = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Omits the members of a joint configuration, which etcd never enters. */
export interface RaftConfState {
  voters: bigint[];
  learners: bigint[];
  autoLeave: boolean;
}

export const RaftConfState: MessageType<RaftConfState> = {
  typeName: "raftpb.RaftConfState",
  create: createRaftConfState,
  write: writeRaftConfState,
  read: readRaftConfState,
  encode: (message) => encodeWith(message, writeRaftConfState),
  decode: (bytes) => decodeWith(bytes, readRaftConfState),
  fields: () => [
    { name: "voters", localName: "voters", number: 1, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "learners", localName: "learners", number: 2, kind: "uint64", repeated: true, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "auto_leave", localName: "autoLeave", number: 5, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRaftConfState(): RaftConfState {
  return {
    voters: [],
    learners: [],
    autoLeave: false,
  };
}

function createRaftConfState(init?: Partial<RaftConfState>): RaftConfState {
  if (init === undefined) {
    return emptyRaftConfState();
  }
  return {
    voters: init.voters ?? [],
    learners: init.learners ?? [],
    autoLeave: init.autoLeave ?? false,
  };
}

function writeRaftConfState(m: RaftConfState, w: BinaryWriter): void {
  for (let i = 0; i < m.voters.length; i++) {
    const value = m.voters[i] as bigint;
    w.byte(8);
    w.bigint(value);
  }
  for (let i = 0; i < m.learners.length; i++) {
    const value = m.learners[i] as bigint;
    w.byte(16);
    w.bigint(value);
  }
  w.byte(40);
  w.bool(m.autoLeave);
}

function readRaftConfState(r: BinaryReader, end: number, target?: RaftConfState): RaftConfState {
  const m = target ?? emptyRaftConfState();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.voters.push(r.uint64());
        break;
      case 10: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.voters.push(r.uint64());
        }
        r.expectEnd(last);
        break;
      }
      case 16:
        m.learners.push(r.uint64());
        break;
      case 18: {
        const last = r.packedEnd();
        while (r.pos < last) {
          m.learners.push(r.uint64());
        }
        r.expectEnd(last);
        break;
      }
      case 40:
        m.autoLeave = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RaftSnapshotMetadata {
  confState: RaftConfState | undefined;
  index: number;
  term: number;
}

export const RaftSnapshotMetadata: MessageType<RaftSnapshotMetadata> = {
  typeName: "raftpb.RaftSnapshotMetadata",
  create: createRaftSnapshotMetadata,
  write: writeRaftSnapshotMetadata,
  read: readRaftSnapshotMetadata,
  encode: (message) => encodeWith(message, writeRaftSnapshotMetadata),
  decode: (bytes) => decodeWith(bytes, readRaftSnapshotMetadata),
  fields: () => [
    { name: "conf_state", localName: "confState", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RaftConfState as MessageType<unknown>, enumType: undefined },
    { name: "index", localName: "index", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "term", localName: "term", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRaftSnapshotMetadata(): RaftSnapshotMetadata {
  return {
    confState: undefined,
    index: 0,
    term: 0,
  };
}

function createRaftSnapshotMetadata(init?: Partial<RaftSnapshotMetadata>): RaftSnapshotMetadata {
  if (init === undefined) {
    return emptyRaftSnapshotMetadata();
  }
  return {
    confState: init.confState,
    index: init.index ?? 0,
    term: init.term ?? 0,
  };
}

function writeRaftSnapshotMetadata(m: RaftSnapshotMetadata, w: BinaryWriter): void {
  if (m.confState !== undefined) {
    w.byte(10);
    const mark = w.fork(m.confState.voters.length * 32 + m.confState.learners.length * 32 + 24);
    writeRaftConfState(m.confState, w);
    w.join(mark);
  }
  w.byte(16);
  w.uint64Number(m.index);
  w.byte(24);
  w.uint64Number(m.term);
}

function readRaftSnapshotMetadata(r: BinaryReader, end: number, target?: RaftSnapshotMetadata): RaftSnapshotMetadata {
  const m = target ?? emptyRaftSnapshotMetadata();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.confState = readRaftConfState(r, r.enter(), m.confState);
        r.leave();
        break;
      case 16:
        m.index = r.uint64Number();
        break;
      case 24:
        m.term = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RaftSnapshot {
  data: Uint8Array;
  metadata: RaftSnapshotMetadata | undefined;
}

export const RaftSnapshot: MessageType<RaftSnapshot> = {
  typeName: "raftpb.RaftSnapshot",
  create: createRaftSnapshot,
  write: writeRaftSnapshot,
  read: readRaftSnapshot,
  encode: (message) => encodeWith(message, writeRaftSnapshot),
  decode: (bytes) => decodeWith(bytes, readRaftSnapshot),
  fields: () => [
    { name: "data", localName: "data", number: 1, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "metadata", localName: "metadata", number: 2, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RaftSnapshotMetadata as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyRaftSnapshot(): RaftSnapshot {
  return {
    data: EMPTY_BYTES,
    metadata: undefined,
  };
}

function createRaftSnapshot(init?: Partial<RaftSnapshot>): RaftSnapshot {
  if (init === undefined) {
    return emptyRaftSnapshot();
  }
  return {
    data: init.data ?? EMPTY_BYTES,
    metadata: init.metadata,
  };
}

function writeRaftSnapshot(m: RaftSnapshot, w: BinaryWriter): void {
  w.byte(10);
  w.bytes(m.data);
  if (m.metadata !== undefined) {
    w.byte(18);
    const mark = w.fork(0);
    writeRaftSnapshotMetadata(m.metadata, w);
    w.join(mark);
  }
}

function readRaftSnapshot(r: BinaryReader, end: number, target?: RaftSnapshot): RaftSnapshot {
  const m = target ?? emptyRaftSnapshot();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.data = r.bytes();
        break;
      case 18:
        m.metadata = readRaftSnapshotMetadata(r, r.enter(), m.metadata);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RaftConfChange {
  id: bigint;
  type: number;
  nodeId: bigint;
  context: Uint8Array;
}

export const RaftConfChange: MessageType<RaftConfChange> = {
  typeName: "raftpb.RaftConfChange",
  create: createRaftConfChange,
  write: writeRaftConfChange,
  read: readRaftConfChange,
  encode: (message) => encodeWith(message, writeRaftConfChange),
  decode: (bytes) => decodeWith(bytes, readRaftConfChange),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "type", localName: "type", number: 2, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "node_id", localName: "nodeId", number: 3, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "context", localName: "context", number: 4, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRaftConfChange(): RaftConfChange {
  return {
    id: 0n,
    type: 0,
    nodeId: 0n,
    context: EMPTY_BYTES,
  };
}

function createRaftConfChange(init?: Partial<RaftConfChange>): RaftConfChange {
  if (init === undefined) {
    return emptyRaftConfChange();
  }
  return {
    id: init.id ?? 0n,
    type: init.type ?? 0,
    nodeId: init.nodeId ?? 0n,
    context: init.context ?? EMPTY_BYTES,
  };
}

function writeRaftConfChange(m: RaftConfChange, w: BinaryWriter): void {
  w.byte(8);
  w.bigint(m.id);
  w.byte(16);
  w.uint32(m.type);
  w.byte(24);
  w.bigint(m.nodeId);
  w.byte(34);
  w.bytes(m.context);
}

function readRaftConfChange(r: BinaryReader, end: number, target?: RaftConfChange): RaftConfChange {
  const m = target ?? emptyRaftConfChange();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.id = r.uint64();
        break;
      case 16:
        m.type = r.uint32();
        break;
      case 24:
        m.nodeId = r.uint64();
        break;
      case 34:
        m.context = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface RaftMessage {
  type: number;
  to: bigint;
  from: bigint;
  term: number;
  logTerm: number;
  index: number;
  entries: RaftEntry[];
  commit: number;
  snapshot: RaftSnapshot | undefined;
  reject: boolean;
  rejectHint: number;
  context: Uint8Array;
}

export const RaftMessage: MessageType<RaftMessage> = {
  typeName: "raftpb.RaftMessage",
  create: createRaftMessage,
  write: writeRaftMessage,
  read: readRaftMessage,
  encode: (message) => encodeWith(message, writeRaftMessage),
  decode: (bytes) => decodeWith(bytes, readRaftMessage),
  fields: () => [
    { name: "type", localName: "type", number: 1, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "to", localName: "to", number: 2, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "from", localName: "from", number: 3, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "term", localName: "term", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "log_term", localName: "logTerm", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "index", localName: "index", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "entries", localName: "entries", number: 7, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: RaftEntry as MessageType<unknown>, enumType: undefined },
    { name: "commit", localName: "commit", number: 8, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "snapshot", localName: "snapshot", number: 9, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: RaftSnapshot as MessageType<unknown>, enumType: undefined },
    { name: "reject", localName: "reject", number: 10, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "reject_hint", localName: "rejectHint", number: 11, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "context", localName: "context", number: 12, kind: "bytes", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyRaftMessage(): RaftMessage {
  return {
    type: 0,
    to: 0n,
    from: 0n,
    term: 0,
    logTerm: 0,
    index: 0,
    entries: [],
    commit: 0,
    snapshot: undefined,
    reject: false,
    rejectHint: 0,
    context: EMPTY_BYTES,
  };
}

function createRaftMessage(init?: Partial<RaftMessage>): RaftMessage {
  if (init === undefined) {
    return emptyRaftMessage();
  }
  return {
    type: init.type ?? 0,
    to: init.to ?? 0n,
    from: init.from ?? 0n,
    term: init.term ?? 0,
    logTerm: init.logTerm ?? 0,
    index: init.index ?? 0,
    entries: init.entries ?? [],
    commit: init.commit ?? 0,
    snapshot: init.snapshot,
    reject: init.reject ?? false,
    rejectHint: init.rejectHint ?? 0,
    context: init.context ?? EMPTY_BYTES,
  };
}

function writeRaftMessage(m: RaftMessage, w: BinaryWriter): void {
  w.byte(8);
  w.uint32(m.type);
  w.byte(16);
  w.bigint(m.to);
  w.byte(24);
  w.bigint(m.from);
  w.byte(32);
  w.uint64Number(m.term);
  w.byte(40);
  w.uint64Number(m.logTerm);
  w.byte(48);
  w.uint64Number(m.index);
  for (let i = 0; i < m.entries.length; i++) {
    const value = m.entries[i] as RaftEntry;
    w.byte(58);
    const mark = w.fork(value.data.length + 24);
    writeRaftEntry(value, w);
    w.join(mark);
  }
  w.byte(64);
  w.uint64Number(m.commit);
  if (m.snapshot !== undefined) {
    w.byte(74);
    const mark = w.fork(m.snapshot.data.length + 24);
    writeRaftSnapshot(m.snapshot, w);
    w.join(mark);
  }
  w.byte(80);
  w.bool(m.reject);
  w.byte(88);
  w.uint64Number(m.rejectHint);
  if (m.context.length !== 0) {
    w.byte(98);
    w.bytes(m.context);
  }
}

function readRaftMessage(r: BinaryReader, end: number, target?: RaftMessage): RaftMessage {
  const m = target ?? emptyRaftMessage();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.type = r.uint32();
        break;
      case 16:
        m.to = r.uint64();
        break;
      case 24:
        m.from = r.uint64();
        break;
      case 32:
        m.term = r.uint64Number();
        break;
      case 40:
        m.logTerm = r.uint64Number();
        break;
      case 48:
        m.index = r.uint64Number();
        break;
      case 58:
        m.entries.push(readRaftEntry(r, r.enter()));
        r.leave();
        break;
      case 64:
        m.commit = r.uint64Number();
        break;
      case 74:
        m.snapshot = readRaftSnapshot(r, r.enter(), m.snapshot);
        r.leave();
        break;
      case 80:
        m.reject = r.bool();
        break;
      case 88:
        m.rejectHint = r.uint64Number();
        break;
      case 98:
        m.context = r.bytes();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}
