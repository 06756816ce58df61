// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Continuous backup, and restoring into a running cluster.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { Setting } from "./invitation.ts";
import { RestoreRequest, RestoreResponse } from "./restore.ts";
import { ResponseHeader } from "./rpc.ts";

export interface BackupStatusRequest {
}

export const BackupStatusRequest: MessageType<BackupStatusRequest> = {
  typeName: "kvorumpb.BackupStatusRequest",
  create: createBackupStatusRequest,
  write: writeBackupStatusRequest,
  read: readBackupStatusRequest,
  encode: (message) => encodeWith(message, writeBackupStatusRequest),
  decode: (bytes) => decodeWith(bytes, readBackupStatusRequest),
  fields: () => [
  ],
};

function createBackupStatusRequest(): BackupStatusRequest {
  return {};
}

function writeBackupStatusRequest(_m: BackupStatusRequest, _w: BinaryWriter): void {
}

function readBackupStatusRequest(r: BinaryReader, end: number, target?: BackupStatusRequest): BackupStatusRequest {
  const m = target ?? createBackupStatusRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface BackupStatusResponse {
  header: ResponseHeader | undefined;
  status: BackupStatus | undefined;
}

export const BackupStatusResponse: MessageType<BackupStatusResponse> = {
  typeName: "kvorumpb.BackupStatusResponse",
  create: createBackupStatusResponse,
  write: writeBackupStatusResponse,
  read: readBackupStatusResponse,
  encode: (message) => encodeWith(message, writeBackupStatusResponse),
  decode: (bytes) => decodeWith(bytes, readBackupStatusResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "status", localName: "status", number: 2, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupStatus as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyBackupStatusResponse(): BackupStatusResponse {
  return {
    header: undefined,
    status: undefined,
  };
}

function createBackupStatusResponse(init?: Partial<BackupStatusResponse>): BackupStatusResponse {
  if (init === undefined) {
    return emptyBackupStatusResponse();
  }
  return {
    header: init.header,
    status: init.status,
  };
}

function writeBackupStatusResponse(m: BackupStatusResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.status !== undefined) {
    w.byte(18);
    const mark = w.fork(m.status.recordedSettings.length * 32 + 24);
    writeBackupStatus(m.status, w);
    w.join(mark);
  }
}

function readBackupStatusResponse(r: BinaryReader, end: number, target?: BackupStatusResponse): BackupStatusResponse {
  const m = target ?? emptyBackupStatusResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.status = readBackupStatus(r, r.enter(), m.status);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface BackupStatus {
  /** True if the cluster has an archiver, or the responding member has a backup location. */
  enabled: boolean;
  /** The archiver's name; empty if there is none. */
  archiver: string;
  timeline: string;
  /** Shared by a cluster and all clusters restored from its backups. Empty if it has never had an archiver. */
  lineage: string;
  /** The time for which writes have not been restorable; 0 if all of them are. */
  lagMs: number;
  /** The size of the responding member's spool. */
  spoolBytes: number;
  /** Kept after backup is disabled. */
  progress: BackupProgress | undefined;
  state: BackupState;
  /** The lag above which the state is LAGGING. It grows with the upload interval. */
  lagLimitMs: number;
  /** Absent if the responding member has no backup location. */
  member: BackupMember | undefined;
  /** The timeline that the cluster has left because it holds another history, and when. Empty and 0 otherwise. */
  divergedFrom: string;
  divergedTime: number;
  /** The last archiver's settings, also after a restore. Only Backup.Status reports them, from release 0.7.0 on. */
  recordedSettings: Setting[];
}

export const BackupStatus: MessageType<BackupStatus> = {
  typeName: "kvorumpb.BackupStatus",
  create: createBackupStatus,
  write: writeBackupStatus,
  read: readBackupStatus,
  encode: (message) => encodeWith(message, writeBackupStatus),
  decode: (bytes) => decodeWith(bytes, readBackupStatus),
  fields: () => [
    { name: "enabled", localName: "enabled", number: 1, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "archiver", localName: "archiver", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "timeline", localName: "timeline", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "lineage", localName: "lineage", number: 4, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "lag_ms", localName: "lagMs", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "spool_bytes", localName: "spoolBytes", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "progress", localName: "progress", number: 7, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupProgress as MessageType<unknown>, enumType: undefined },
    { name: "state", localName: "state", number: 8, kind: "enum", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: BackupState },
    { name: "lag_limit_ms", localName: "lagLimitMs", number: 9, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "member", localName: "member", number: 10, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupMember as MessageType<unknown>, enumType: undefined },
    { name: "diverged_from", localName: "divergedFrom", number: 11, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "diverged_time", localName: "divergedTime", number: 12, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "recorded_settings", localName: "recordedSettings", number: 13, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Setting as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyBackupStatus(): BackupStatus {
  return {
    enabled: false,
    archiver: "",
    timeline: "",
    lineage: "",
    lagMs: 0,
    spoolBytes: 0,
    progress: undefined,
    state: 0,
    lagLimitMs: 0,
    member: undefined,
    divergedFrom: "",
    divergedTime: 0,
    recordedSettings: [],
  };
}

function createBackupStatus(init?: Partial<BackupStatus>): BackupStatus {
  if (init === undefined) {
    return emptyBackupStatus();
  }
  return {
    enabled: init.enabled ?? false,
    archiver: init.archiver ?? "",
    timeline: init.timeline ?? "",
    lineage: init.lineage ?? "",
    lagMs: init.lagMs ?? 0,
    spoolBytes: init.spoolBytes ?? 0,
    progress: init.progress,
    state: init.state ?? 0,
    lagLimitMs: init.lagLimitMs ?? 0,
    member: init.member,
    divergedFrom: init.divergedFrom ?? "",
    divergedTime: init.divergedTime ?? 0,
    recordedSettings: init.recordedSettings ?? [],
  };
}

function writeBackupStatus(m: BackupStatus, w: BinaryWriter): void {
  if (m.enabled) {
    w.byte(8);
    w.bool(m.enabled);
  }
  if (m.archiver.length !== 0) {
    w.byte(18);
    w.string(m.archiver);
  }
  if (m.timeline.length !== 0) {
    w.byte(26);
    w.string(m.timeline);
  }
  if (m.lineage.length !== 0) {
    w.byte(34);
    w.string(m.lineage);
  }
  if (m.lagMs !== 0) {
    w.byte(40);
    w.uint64Number(m.lagMs);
  }
  if (m.spoolBytes !== 0) {
    w.byte(48);
    w.uint64Number(m.spoolBytes);
  }
  if (m.progress !== undefined) {
    w.byte(58);
    const mark = w.fork(0);
    writeBackupProgress(m.progress, w);
    w.join(mark);
  }
  if (m.state !== 0) {
    w.byte(64);
    w.int32(m.state);
  }
  if (m.lagLimitMs !== 0) {
    w.byte(72);
    w.uint64Number(m.lagLimitMs);
  }
  if (m.member !== undefined) {
    w.byte(82);
    const mark = w.fork(m.member.recipients.length * 32 + 24);
    writeBackupMember(m.member, w);
    w.join(mark);
  }
  if (m.divergedFrom.length !== 0) {
    w.byte(90);
    w.string(m.divergedFrom);
  }
  if (m.divergedTime !== 0) {
    w.byte(96);
    w.uint64Number(m.divergedTime);
  }
  for (let i = 0; i < m.recordedSettings.length; i++) {
    const value = m.recordedSettings[i] as Setting;
    w.byte(106);
    const mark = w.fork(0);
    Setting.write(value, w);
    w.join(mark);
  }
}

function readBackupStatus(r: BinaryReader, end: number, target?: BackupStatus): BackupStatus {
  const m = target ?? emptyBackupStatus();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.enabled = r.bool();
        break;
      case 18:
        m.archiver = r.string();
        break;
      case 26:
        m.timeline = r.string();
        break;
      case 34:
        m.lineage = r.string();
        break;
      case 40:
        m.lagMs = r.uint64Number();
        break;
      case 48:
        m.spoolBytes = r.uint64Number();
        break;
      case 58:
        m.progress = readBackupProgress(r, r.enter(), m.progress);
        r.leave();
        break;
      case 64:
        m.state = r.int32();
        break;
      case 72:
        m.lagLimitMs = r.uint64Number();
        break;
      case 82:
        m.member = readBackupMember(r, r.enter(), m.member);
        r.leave();
        break;
      case 90:
        m.divergedFrom = r.string();
        break;
      case 96:
        m.divergedTime = r.uint64Number();
        break;
      case 106:
        m.recordedSettings.push(Setting.read(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** The responding member's assessment. If several apply, the first is given. */
export type BackupState = number;
export const BackupState = {
  /** The responding member or the archiver runs release 0.3.0, which does not report its checks. */
  UNREPORTED: 0,
  DISABLED: 1,
  /** The responding member is not in contact with a quorum, so the rest of its status may be stale. */
  NO_QUORUM: 2,
  /** Archiving cannot start yet. BackupProgress.error says why. */
  WAITING: 3,
  NO_ARCHIVER: 4,
  /** The archiver's report is overdue. */
  SILENT: 5,
  /** BackupProgress.error says why. */
  FAILING: 6,
  /** The timeline has no full snapshot yet, or none since a gap. */
  NO_SNAPSHOT: 7,
  /** The archiver has not compared the archive with the cluster's history since it started, or has found a difference. */
  UNCHECKED: 8,
  LAGGING: 9,
  RESTORABLE: 10,
} as const;

/** The settings with which a member would archive, and the results of its own tests of the location. */
export interface BackupMember {
  url: string;
  /** Abbreviated and sorted. */
  recipients: string[];
  retentionMs: number;
  retentionCount: number;
  snapshotIntervalMs: number;
  uploadIntervalMs: number;
  isArchiver: boolean;
  /** Whether the member can list, read, write and delete objects. */
  access: BackupCheck | undefined;
  /** Whether the location holds the cluster's newest snapshot, which shows that it is the archiver's location. */
  snapshot: BackupCheck | undefined;
}

export const BackupMember: MessageType<BackupMember> = {
  typeName: "kvorumpb.BackupMember",
  create: createBackupMember,
  write: writeBackupMember,
  read: readBackupMember,
  encode: (message) => encodeWith(message, writeBackupMember),
  decode: (bytes) => decodeWith(bytes, readBackupMember),
  fields: () => [
    { name: "url", localName: "url", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "recipients", localName: "recipients", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "retention_ms", localName: "retentionMs", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "retention_count", localName: "retentionCount", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "snapshot_interval_ms", localName: "snapshotIntervalMs", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "upload_interval_ms", localName: "uploadIntervalMs", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "is_archiver", localName: "isArchiver", number: 7, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "access", localName: "access", number: 8, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupCheck as MessageType<unknown>, enumType: undefined },
    { name: "snapshot", localName: "snapshot", number: 9, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupCheck as MessageType<unknown>, enumType: undefined },
  ],
};

function emptyBackupMember(): BackupMember {
  return {
    url: "",
    recipients: [],
    retentionMs: 0,
    retentionCount: 0,
    snapshotIntervalMs: 0,
    uploadIntervalMs: 0,
    isArchiver: false,
    access: undefined,
    snapshot: undefined,
  };
}

function createBackupMember(init?: Partial<BackupMember>): BackupMember {
  if (init === undefined) {
    return emptyBackupMember();
  }
  return {
    url: init.url ?? "",
    recipients: init.recipients ?? [],
    retentionMs: init.retentionMs ?? 0,
    retentionCount: init.retentionCount ?? 0,
    snapshotIntervalMs: init.snapshotIntervalMs ?? 0,
    uploadIntervalMs: init.uploadIntervalMs ?? 0,
    isArchiver: init.isArchiver ?? false,
    access: init.access,
    snapshot: init.snapshot,
  };
}

function writeBackupMember(m: BackupMember, w: BinaryWriter): void {
  if (m.url.length !== 0) {
    w.byte(10);
    w.string(m.url);
  }
  for (let i = 0; i < m.recipients.length; i++) {
    const value = m.recipients[i] as string;
    w.byte(18);
    w.string(value);
  }
  if (m.retentionMs !== 0) {
    w.byte(24);
    w.uint64Number(m.retentionMs);
  }
  if (m.retentionCount !== 0) {
    w.byte(32);
    w.uint64Number(m.retentionCount);
  }
  if (m.snapshotIntervalMs !== 0) {
    w.byte(40);
    w.uint64Number(m.snapshotIntervalMs);
  }
  if (m.uploadIntervalMs !== 0) {
    w.byte(48);
    w.uint64Number(m.uploadIntervalMs);
  }
  if (m.isArchiver) {
    w.byte(56);
    w.bool(m.isArchiver);
  }
  if (m.access !== undefined) {
    w.byte(66);
    const mark = w.fork(0);
    writeBackupCheck(m.access, w);
    w.join(mark);
  }
  if (m.snapshot !== undefined) {
    w.byte(74);
    const mark = w.fork(0);
    writeBackupCheck(m.snapshot, w);
    w.join(mark);
  }
}

function readBackupMember(r: BinaryReader, end: number, target?: BackupMember): BackupMember {
  const m = target ?? emptyBackupMember();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.url = r.string();
        break;
      case 18:
        m.recipients.push(r.string());
        break;
      case 24:
        m.retentionMs = r.uint64Number();
        break;
      case 32:
        m.retentionCount = r.uint64Number();
        break;
      case 40:
        m.snapshotIntervalMs = r.uint64Number();
        break;
      case 48:
        m.uploadIntervalMs = r.uint64Number();
        break;
      case 56:
        m.isArchiver = r.bool();
        break;
      case 66:
        m.access = readBackupCheck(r, r.enter(), m.access);
        r.leave();
        break;
      case 74:
        m.snapshot = readBackupCheck(r, r.enter(), m.snapshot);
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Neither field is set until the check has run. */
export interface BackupCheck {
  passed: boolean;
  error: string;
}

export const BackupCheck: MessageType<BackupCheck> = {
  typeName: "kvorumpb.BackupCheck",
  create: createBackupCheck,
  write: writeBackupCheck,
  read: readBackupCheck,
  encode: (message) => encodeWith(message, writeBackupCheck),
  decode: (bytes) => decodeWith(bytes, readBackupCheck),
  fields: () => [
    { name: "passed", localName: "passed", number: 1, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "error", localName: "error", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupCheck(): BackupCheck {
  return {
    passed: false,
    error: "",
  };
}

function createBackupCheck(init?: Partial<BackupCheck>): BackupCheck {
  if (init === undefined) {
    return emptyBackupCheck();
  }
  return {
    passed: init.passed ?? false,
    error: init.error ?? "",
  };
}

function writeBackupCheck(m: BackupCheck, w: BinaryWriter): void {
  if (m.passed) {
    w.byte(8);
    w.bool(m.passed);
  }
  if (m.error.length !== 0) {
    w.byte(18);
    w.string(m.error);
  }
}

function readBackupCheck(r: BinaryReader, end: number, target?: BackupCheck): BackupCheck {
  const m = target ?? emptyBackupCheck();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.passed = r.bool();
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

/** The archiver's replicated report. */
export interface BackupProgress {
  url: string;
  encrypted: boolean;
  /** Members retain the log after this index. */
  archivedIndex: number;
  /** The newest restorable point. */
  restorableRevision: number;
  restorableTime: number;
  /** The newest full snapshot. */
  snapshotIndex: number;
  snapshotRevision: number;
  snapshotTime: number;
  /** After a gap, later entries are not restorable until there is a snapshot at or after this index. */
  requiredSnapshotIndex: number;
  /** The last successful verification, by the archiver (checksums) or by "kvorumctl backup verify" (replay). */
  verifiedTime: number;
  /** The last successful verification by replay. */
  replayedTime: number;
  /** The last failed "kvorumctl backup verify"; 0 if a later one succeeded. */
  verifyFailedTime: number;
  gapsTotal: number;
  lastGap: BackupGap | undefined;
  /** Why archiving fails, with a remedy; empty if it works. */
  error: string;
  errorSince: number;
  /** True if the archiver's spool has overflowed, which becomes a gap once the archive is reachable. */
  spoolOverflowed: boolean;
  /** True if the error stops uploads, as opposed to merging or pruning. Another member may then take over. */
  blocked: boolean;
  /** The archiver's setting, from which all members derive when a report is late. 0 from release 0.3.0. */
  uploadIntervalMs: number;
  /** True if the archiver has found, since it started, that the archive holds this cluster's newest chain. */
  checked: boolean;
  /** Missing or corrupt objects in the timeline, with a remedy; empty if there are none. */
  damage: string;
}

export const BackupProgress: MessageType<BackupProgress> = {
  typeName: "kvorumpb.BackupProgress",
  create: createBackupProgress,
  write: writeBackupProgress,
  read: readBackupProgress,
  encode: (message) => encodeWith(message, writeBackupProgress),
  decode: (bytes) => decodeWith(bytes, readBackupProgress),
  fields: () => [
    { name: "url", localName: "url", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "encrypted", localName: "encrypted", number: 2, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "archived_index", localName: "archivedIndex", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "restorable_revision", localName: "restorableRevision", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "restorable_time", localName: "restorableTime", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "snapshot_index", localName: "snapshotIndex", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "snapshot_revision", localName: "snapshotRevision", number: 7, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "snapshot_time", localName: "snapshotTime", number: 8, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "required_snapshot_index", localName: "requiredSnapshotIndex", number: 9, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "verified_time", localName: "verifiedTime", number: 10, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "replayed_time", localName: "replayedTime", number: 11, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "verify_failed_time", localName: "verifyFailedTime", number: 12, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "gaps_total", localName: "gapsTotal", number: 13, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "last_gap", localName: "lastGap", number: 14, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupGap as MessageType<unknown>, enumType: undefined },
    { name: "error", localName: "error", number: 15, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "error_since", localName: "errorSince", number: 16, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "spool_overflowed", localName: "spoolOverflowed", number: 17, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "blocked", localName: "blocked", number: 18, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "upload_interval_ms", localName: "uploadIntervalMs", number: 19, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "checked", localName: "checked", number: 20, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "damage", localName: "damage", number: 21, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupProgress(): BackupProgress {
  return {
    url: "",
    encrypted: false,
    archivedIndex: 0,
    restorableRevision: 0,
    restorableTime: 0,
    snapshotIndex: 0,
    snapshotRevision: 0,
    snapshotTime: 0,
    requiredSnapshotIndex: 0,
    verifiedTime: 0,
    replayedTime: 0,
    verifyFailedTime: 0,
    gapsTotal: 0,
    lastGap: undefined,
    error: "",
    errorSince: 0,
    spoolOverflowed: false,
    blocked: false,
    uploadIntervalMs: 0,
    checked: false,
    damage: "",
  };
}

function createBackupProgress(init?: Partial<BackupProgress>): BackupProgress {
  if (init === undefined) {
    return emptyBackupProgress();
  }
  return {
    url: init.url ?? "",
    encrypted: init.encrypted ?? false,
    archivedIndex: init.archivedIndex ?? 0,
    restorableRevision: init.restorableRevision ?? 0,
    restorableTime: init.restorableTime ?? 0,
    snapshotIndex: init.snapshotIndex ?? 0,
    snapshotRevision: init.snapshotRevision ?? 0,
    snapshotTime: init.snapshotTime ?? 0,
    requiredSnapshotIndex: init.requiredSnapshotIndex ?? 0,
    verifiedTime: init.verifiedTime ?? 0,
    replayedTime: init.replayedTime ?? 0,
    verifyFailedTime: init.verifyFailedTime ?? 0,
    gapsTotal: init.gapsTotal ?? 0,
    lastGap: init.lastGap,
    error: init.error ?? "",
    errorSince: init.errorSince ?? 0,
    spoolOverflowed: init.spoolOverflowed ?? false,
    blocked: init.blocked ?? false,
    uploadIntervalMs: init.uploadIntervalMs ?? 0,
    checked: init.checked ?? false,
    damage: init.damage ?? "",
  };
}

function writeBackupProgress(m: BackupProgress, w: BinaryWriter): void {
  if (m.url.length !== 0) {
    w.byte(10);
    w.string(m.url);
  }
  if (m.encrypted) {
    w.byte(16);
    w.bool(m.encrypted);
  }
  if (m.archivedIndex !== 0) {
    w.byte(24);
    w.uint64Number(m.archivedIndex);
  }
  if (m.restorableRevision !== 0) {
    w.byte(32);
    w.uint64Number(m.restorableRevision);
  }
  if (m.restorableTime !== 0) {
    w.byte(40);
    w.uint64Number(m.restorableTime);
  }
  if (m.snapshotIndex !== 0) {
    w.byte(48);
    w.uint64Number(m.snapshotIndex);
  }
  if (m.snapshotRevision !== 0) {
    w.byte(56);
    w.uint64Number(m.snapshotRevision);
  }
  if (m.snapshotTime !== 0) {
    w.byte(64);
    w.uint64Number(m.snapshotTime);
  }
  if (m.requiredSnapshotIndex !== 0) {
    w.byte(72);
    w.uint64Number(m.requiredSnapshotIndex);
  }
  if (m.verifiedTime !== 0) {
    w.byte(80);
    w.uint64Number(m.verifiedTime);
  }
  if (m.replayedTime !== 0) {
    w.byte(88);
    w.uint64Number(m.replayedTime);
  }
  if (m.verifyFailedTime !== 0) {
    w.byte(96);
    w.uint64Number(m.verifyFailedTime);
  }
  if (m.gapsTotal !== 0) {
    w.byte(104);
    w.uint64Number(m.gapsTotal);
  }
  if (m.lastGap !== undefined) {
    w.byte(114);
    const mark = w.fork(0);
    writeBackupGap(m.lastGap, w);
    w.join(mark);
  }
  if (m.error.length !== 0) {
    w.byte(122);
    w.string(m.error);
  }
  if (m.errorSince !== 0) {
    w.uint32(128);
    w.uint64Number(m.errorSince);
  }
  if (m.spoolOverflowed) {
    w.uint32(136);
    w.bool(m.spoolOverflowed);
  }
  if (m.blocked) {
    w.uint32(144);
    w.bool(m.blocked);
  }
  if (m.uploadIntervalMs !== 0) {
    w.uint32(152);
    w.uint64Number(m.uploadIntervalMs);
  }
  if (m.checked) {
    w.uint32(160);
    w.bool(m.checked);
  }
  if (m.damage.length !== 0) {
    w.uint32(170);
    w.string(m.damage);
  }
}

function readBackupProgress(r: BinaryReader, end: number, target?: BackupProgress): BackupProgress {
  const m = target ?? emptyBackupProgress();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.url = r.string();
        break;
      case 16:
        m.encrypted = r.bool();
        break;
      case 24:
        m.archivedIndex = r.uint64Number();
        break;
      case 32:
        m.restorableRevision = r.uint64Number();
        break;
      case 40:
        m.restorableTime = r.uint64Number();
        break;
      case 48:
        m.snapshotIndex = r.uint64Number();
        break;
      case 56:
        m.snapshotRevision = r.uint64Number();
        break;
      case 64:
        m.snapshotTime = r.uint64Number();
        break;
      case 72:
        m.requiredSnapshotIndex = r.uint64Number();
        break;
      case 80:
        m.verifiedTime = r.uint64Number();
        break;
      case 88:
        m.replayedTime = r.uint64Number();
        break;
      case 96:
        m.verifyFailedTime = r.uint64Number();
        break;
      case 104:
        m.gapsTotal = r.uint64Number();
        break;
      case 114:
        m.lastGap = readBackupGap(r, r.enter(), m.lastGap);
        r.leave();
        break;
      case 122:
        m.error = r.string();
        break;
      case 128:
        m.errorSince = r.uint64Number();
        break;
      case 136:
        m.spoolOverflowed = r.bool();
        break;
      case 144:
        m.blocked = r.bool();
        break;
      case 152:
        m.uploadIntervalMs = r.uint64Number();
        break;
      case 160:
        m.checked = r.bool();
        break;
      case 170:
        m.damage = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A period that cannot be restored. */
export interface BackupGap {
  /** The last restorable point before the gap; 0 if nothing before it is restorable. */
  afterRevision: number;
  afterTime: number;
  detectedTime: number;
  reason: string;
}

export const BackupGap: MessageType<BackupGap> = {
  typeName: "kvorumpb.BackupGap",
  create: createBackupGap,
  write: writeBackupGap,
  read: readBackupGap,
  encode: (message) => encodeWith(message, writeBackupGap),
  decode: (bytes) => decodeWith(bytes, readBackupGap),
  fields: () => [
    { name: "after_revision", localName: "afterRevision", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "after_time", localName: "afterTime", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "detected_time", localName: "detectedTime", number: 3, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "reason", localName: "reason", number: 4, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupGap(): BackupGap {
  return {
    afterRevision: 0,
    afterTime: 0,
    detectedTime: 0,
    reason: "",
  };
}

function createBackupGap(init?: Partial<BackupGap>): BackupGap {
  if (init === undefined) {
    return emptyBackupGap();
  }
  return {
    afterRevision: init.afterRevision ?? 0,
    afterTime: init.afterTime ?? 0,
    detectedTime: init.detectedTime ?? 0,
    reason: init.reason ?? "",
  };
}

function writeBackupGap(m: BackupGap, w: BinaryWriter): void {
  if (m.afterRevision !== 0) {
    w.byte(8);
    w.uint64Number(m.afterRevision);
  }
  if (m.afterTime !== 0) {
    w.byte(16);
    w.uint64Number(m.afterTime);
  }
  if (m.detectedTime !== 0) {
    w.byte(24);
    w.uint64Number(m.detectedTime);
  }
  if (m.reason.length !== 0) {
    w.byte(34);
    w.string(m.reason);
  }
}

function readBackupGap(r: BinaryReader, end: number, target?: BackupGap): BackupGap {
  const m = target ?? emptyBackupGap();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.afterRevision = r.uint64Number();
        break;
      case 16:
        m.afterTime = r.uint64Number();
        break;
      case 24:
        m.detectedTime = r.uint64Number();
        break;
      case 34:
        m.reason = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface BackupSnapshotRequest {
}

export const BackupSnapshotRequest: MessageType<BackupSnapshotRequest> = {
  typeName: "kvorumpb.BackupSnapshotRequest",
  create: createBackupSnapshotRequest,
  write: writeBackupSnapshotRequest,
  read: readBackupSnapshotRequest,
  encode: (message) => encodeWith(message, writeBackupSnapshotRequest),
  decode: (bytes) => decodeWith(bytes, readBackupSnapshotRequest),
  fields: () => [
  ],
};

function createBackupSnapshotRequest(): BackupSnapshotRequest {
  return {};
}

function writeBackupSnapshotRequest(_m: BackupSnapshotRequest, _w: BinaryWriter): void {
}

function readBackupSnapshotRequest(r: BinaryReader, end: number, target?: BackupSnapshotRequest): BackupSnapshotRequest {
  const m = target ?? createBackupSnapshotRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface BackupSnapshotResponse {
  header: ResponseHeader | undefined;
  /** The snapshot is archived once BackupProgress.snapshot_index reaches this. */
  index: number;
}

export const BackupSnapshotResponse: MessageType<BackupSnapshotResponse> = {
  typeName: "kvorumpb.BackupSnapshotResponse",
  create: createBackupSnapshotResponse,
  write: writeBackupSnapshotResponse,
  read: readBackupSnapshotResponse,
  encode: (message) => encodeWith(message, writeBackupSnapshotResponse),
  decode: (bytes) => decodeWith(bytes, readBackupSnapshotResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "index", localName: "index", number: 2, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupSnapshotResponse(): BackupSnapshotResponse {
  return {
    header: undefined,
    index: 0,
  };
}

function createBackupSnapshotResponse(init?: Partial<BackupSnapshotResponse>): BackupSnapshotResponse {
  if (init === undefined) {
    return emptyBackupSnapshotResponse();
  }
  return {
    header: init.header,
    index: init.index ?? 0,
  };
}

function writeBackupSnapshotResponse(m: BackupSnapshotResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  if (m.index !== 0) {
    w.byte(16);
    w.uint64Number(m.index);
  }
}

function readBackupSnapshotResponse(r: BinaryReader, end: number, target?: BackupSnapshotResponse): BackupSnapshotResponse {
  const m = target ?? emptyBackupSnapshotResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 16:
        m.index = r.uint64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Applied only if `sequence` is current, so that one member at a time is the archiver. */
export interface BackupChange {
  sequence: number;
  /** 0 if the archiver resigns. */
  archiverId: bigint;
  progress: BackupProgress | undefined;
  /** The ID of a timeline that replaces all others, starting at this entry. */
  newTimeline: string;
  /** For verification by replay. */
  hash: BackupHash | undefined;
  /** Requests a full snapshot. All other fields are then ignored. */
  requestSnapshot: boolean;
}

export const BackupChange: MessageType<BackupChange> = {
  typeName: "kvorumpb.BackupChange",
  create: createBackupChange,
  write: writeBackupChange,
  read: readBackupChange,
  encode: (message) => encodeWith(message, writeBackupChange),
  decode: (bytes) => decodeWith(bytes, readBackupChange),
  fields: () => [
    { name: "sequence", localName: "sequence", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "archiver_id", localName: "archiverId", number: 2, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "progress", localName: "progress", number: 3, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupProgress as MessageType<unknown>, enumType: undefined },
    { name: "new_timeline", localName: "newTimeline", number: 4, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "hash", localName: "hash", number: 5, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupHash as MessageType<unknown>, enumType: undefined },
    { name: "request_snapshot", localName: "requestSnapshot", number: 6, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupChange(): BackupChange {
  return {
    sequence: 0,
    archiverId: 0n,
    progress: undefined,
    newTimeline: "",
    hash: undefined,
    requestSnapshot: false,
  };
}

function createBackupChange(init?: Partial<BackupChange>): BackupChange {
  if (init === undefined) {
    return emptyBackupChange();
  }
  return {
    sequence: init.sequence ?? 0,
    archiverId: init.archiverId ?? 0n,
    progress: init.progress,
    newTimeline: init.newTimeline ?? "",
    hash: init.hash,
    requestSnapshot: init.requestSnapshot ?? false,
  };
}

function writeBackupChange(m: BackupChange, w: BinaryWriter): void {
  if (m.sequence !== 0) {
    w.byte(8);
    w.uint64Number(m.sequence);
  }
  if (m.archiverId !== 0n) {
    w.byte(16);
    w.bigint(m.archiverId);
  }
  if (m.progress !== undefined) {
    w.byte(26);
    const mark = w.fork(0);
    writeBackupProgress(m.progress, w);
    w.join(mark);
  }
  if (m.newTimeline.length !== 0) {
    w.byte(34);
    w.string(m.newTimeline);
  }
  if (m.hash !== undefined) {
    w.byte(42);
    const mark = w.fork(0);
    writeBackupHash(m.hash, w);
    w.join(mark);
  }
  if (m.requestSnapshot) {
    w.byte(48);
    w.bool(m.requestSnapshot);
  }
}

function readBackupChange(r: BinaryReader, end: number, target?: BackupChange): BackupChange {
  const m = target ?? emptyBackupChange();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.sequence = r.uint64Number();
        break;
      case 16:
        m.archiverId = r.uint64();
        break;
      case 26:
        m.progress = readBackupProgress(r, r.enter(), m.progress);
        r.leave();
        break;
      case 34:
        m.newTimeline = r.string();
        break;
      case 42:
        m.hash = readBackupHash(r, r.enter(), m.hash);
        r.leave();
        break;
      case 48:
        m.requestSnapshot = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** A HashKV result of the running cluster. */
export interface BackupHash {
  revision: number;
  compactRevision: number;
  hash: number;
}

export const BackupHash: MessageType<BackupHash> = {
  typeName: "kvorumpb.BackupHash",
  create: createBackupHash,
  write: writeBackupHash,
  read: readBackupHash,
  encode: (message) => encodeWith(message, writeBackupHash),
  decode: (bytes) => decodeWith(bytes, readBackupHash),
  fields: () => [
    { name: "revision", localName: "revision", number: 1, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "compact_revision", localName: "compactRevision", number: 2, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "hash", localName: "hash", number: 3, kind: "uint32", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupHash(): BackupHash {
  return {
    revision: 0,
    compactRevision: 0,
    hash: 0,
  };
}

function createBackupHash(init?: Partial<BackupHash>): BackupHash {
  if (init === undefined) {
    return emptyBackupHash();
  }
  return {
    revision: init.revision ?? 0,
    compactRevision: init.compactRevision ?? 0,
    hash: init.hash ?? 0,
  };
}

function writeBackupHash(m: BackupHash, w: BinaryWriter): void {
  if (m.revision !== 0) {
    w.byte(8);
    w.int64Number(m.revision);
  }
  if (m.compactRevision !== 0) {
    w.byte(16);
    w.int64Number(m.compactRevision);
  }
  if (m.hash !== 0) {
    w.byte(24);
    w.uint32(m.hash);
  }
}

function readBackupHash(r: BinaryReader, end: number, target?: BackupHash): BackupHash {
  const m = target ?? emptyBackupHash();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.revision = r.int64Number();
        break;
      case 16:
        m.compactRevision = r.int64Number();
        break;
      case 24:
        m.hash = r.uint32();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface BackupRecord {
  sequence: number;
  archiverId: bigint;
  /** The current timeline is last. Earlier ones were ended by live restores, and have entries left to archive. */
  timelines: BackupTimeline[];
  requestedSnapshotIndex: number;
  progress: BackupProgress | undefined;
  /** The entry at which the archiver was chosen. */
  claimIndex: number;
  /** The cluster-wide backup settings. They are stored here because snapshot files omit this record. */
  settings: Setting[];
  /** True from a rescue until the location in `settings` is set again, or a new timeline starts. */
  rescued: boolean;
}

export const BackupRecord: MessageType<BackupRecord> = {
  typeName: "kvorumpb.BackupRecord",
  create: createBackupRecord,
  write: writeBackupRecord,
  read: readBackupRecord,
  encode: (message) => encodeWith(message, writeBackupRecord),
  decode: (bytes) => decodeWith(bytes, readBackupRecord),
  fields: () => [
    { name: "sequence", localName: "sequence", number: 1, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "archiver_id", localName: "archiverId", number: 2, kind: "uint64", repeated: false, bigint: true, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "timelines", localName: "timelines", number: 3, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: BackupTimeline as MessageType<unknown>, enumType: undefined },
    { name: "requested_snapshot_index", localName: "requestedSnapshotIndex", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "progress", localName: "progress", number: 5, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: BackupProgress as MessageType<unknown>, enumType: undefined },
    { name: "claim_index", localName: "claimIndex", number: 6, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "settings", localName: "settings", number: 7, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Setting as MessageType<unknown>, enumType: undefined },
    { name: "rescued", localName: "rescued", number: 8, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupRecord(): BackupRecord {
  return {
    sequence: 0,
    archiverId: 0n,
    timelines: [],
    requestedSnapshotIndex: 0,
    progress: undefined,
    claimIndex: 0,
    settings: [],
    rescued: false,
  };
}

function createBackupRecord(init?: Partial<BackupRecord>): BackupRecord {
  if (init === undefined) {
    return emptyBackupRecord();
  }
  return {
    sequence: init.sequence ?? 0,
    archiverId: init.archiverId ?? 0n,
    timelines: init.timelines ?? [],
    requestedSnapshotIndex: init.requestedSnapshotIndex ?? 0,
    progress: init.progress,
    claimIndex: init.claimIndex ?? 0,
    settings: init.settings ?? [],
    rescued: init.rescued ?? false,
  };
}

function writeBackupRecord(m: BackupRecord, w: BinaryWriter): void {
  if (m.sequence !== 0) {
    w.byte(8);
    w.uint64Number(m.sequence);
  }
  if (m.archiverId !== 0n) {
    w.byte(16);
    w.bigint(m.archiverId);
  }
  for (let i = 0; i < m.timelines.length; i++) {
    const value = m.timelines[i] as BackupTimeline;
    w.byte(26);
    const mark = w.fork(0);
    writeBackupTimeline(value, w);
    w.join(mark);
  }
  if (m.requestedSnapshotIndex !== 0) {
    w.byte(32);
    w.uint64Number(m.requestedSnapshotIndex);
  }
  if (m.progress !== undefined) {
    w.byte(42);
    const mark = w.fork(0);
    writeBackupProgress(m.progress, w);
    w.join(mark);
  }
  if (m.claimIndex !== 0) {
    w.byte(48);
    w.uint64Number(m.claimIndex);
  }
  for (let i = 0; i < m.settings.length; i++) {
    const value = m.settings[i] as Setting;
    w.byte(58);
    const mark = w.fork(0);
    Setting.write(value, w);
    w.join(mark);
  }
  if (m.rescued) {
    w.byte(64);
    w.bool(m.rescued);
  }
}

function readBackupRecord(r: BinaryReader, end: number, target?: BackupRecord): BackupRecord {
  const m = target ?? emptyBackupRecord();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 8:
        m.sequence = r.uint64Number();
        break;
      case 16:
        m.archiverId = r.uint64();
        break;
      case 26:
        m.timelines.push(readBackupTimeline(r, r.enter()));
        r.leave();
        break;
      case 32:
        m.requestedSnapshotIndex = r.uint64Number();
        break;
      case 42:
        m.progress = readBackupProgress(r, r.enter(), m.progress);
        r.leave();
        break;
      case 48:
        m.claimIndex = r.uint64Number();
        break;
      case 58:
        m.settings.push(Setting.read(r, r.enter()));
        r.leave();
        break;
      case 64:
        m.rescued = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface BackupTimeline {
  id: string;
  lineage: string;
  /** The timeline that the data came from; empty if unknown. */
  parent: string;
  /** The timeline's log starts after this entry. */
  startIndex: number;
  startTime: number;
  /** The timeline that a live restore ended, and its last revision. */
  replaces: string;
  replacedRevision: number;
  /** True if the cluster left the parent because the archive held another history there. */
  diverged: boolean;
}

export const BackupTimeline: MessageType<BackupTimeline> = {
  typeName: "kvorumpb.BackupTimeline",
  create: createBackupTimeline,
  write: writeBackupTimeline,
  read: readBackupTimeline,
  encode: (message) => encodeWith(message, writeBackupTimeline),
  decode: (bytes) => decodeWith(bytes, readBackupTimeline),
  fields: () => [
    { name: "id", localName: "id", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "lineage", localName: "lineage", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "parent", localName: "parent", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "start_index", localName: "startIndex", number: 4, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "start_time", localName: "startTime", number: 5, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "replaces", localName: "replaces", number: 6, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "replaced_revision", localName: "replacedRevision", number: 7, kind: "uint64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "diverged", localName: "diverged", number: 8, kind: "bool", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyBackupTimeline(): BackupTimeline {
  return {
    id: "",
    lineage: "",
    parent: "",
    startIndex: 0,
    startTime: 0,
    replaces: "",
    replacedRevision: 0,
    diverged: false,
  };
}

function createBackupTimeline(init?: Partial<BackupTimeline>): BackupTimeline {
  if (init === undefined) {
    return emptyBackupTimeline();
  }
  return {
    id: init.id ?? "",
    lineage: init.lineage ?? "",
    parent: init.parent ?? "",
    startIndex: init.startIndex ?? 0,
    startTime: init.startTime ?? 0,
    replaces: init.replaces ?? "",
    replacedRevision: init.replacedRevision ?? 0,
    diverged: init.diverged ?? false,
  };
}

function writeBackupTimeline(m: BackupTimeline, w: BinaryWriter): void {
  if (m.id.length !== 0) {
    w.byte(10);
    w.string(m.id);
  }
  if (m.lineage.length !== 0) {
    w.byte(18);
    w.string(m.lineage);
  }
  if (m.parent.length !== 0) {
    w.byte(26);
    w.string(m.parent);
  }
  if (m.startIndex !== 0) {
    w.byte(32);
    w.uint64Number(m.startIndex);
  }
  if (m.startTime !== 0) {
    w.byte(40);
    w.uint64Number(m.startTime);
  }
  if (m.replaces.length !== 0) {
    w.byte(50);
    w.string(m.replaces);
  }
  if (m.replacedRevision !== 0) {
    w.byte(56);
    w.uint64Number(m.replacedRevision);
  }
  if (m.diverged) {
    w.byte(64);
    w.bool(m.diverged);
  }
}

function readBackupTimeline(r: BinaryReader, end: number, target?: BackupTimeline): BackupTimeline {
  const m = target ?? emptyBackupTimeline();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.id = r.string();
        break;
      case 18:
        m.lineage = r.string();
        break;
      case 26:
        m.parent = r.string();
        break;
      case 32:
        m.startIndex = r.uint64Number();
        break;
      case 40:
        m.startTime = r.uint64Number();
        break;
      case 50:
        m.replaces = r.string();
        break;
      case 56:
        m.replacedRevision = r.uint64Number();
        break;
      case 64:
        m.diverged = r.bool();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Every method requires the root role. */
export const Backup: {
  /** Works without a quorum. */
  readonly status: ApiMethod<BackupStatusRequest, BackupStatusResponse>;
  /** Asks the archiver for a full snapshot, and returns without waiting for it. */
  readonly snapshot: ApiMethod<BackupSnapshotRequest, BackupSnapshotResponse>;
  /** Performs one step of a live restore. Steps are idempotent, and any member accepts them. */
  readonly restore: ApiMethod<RestoreRequest, RestoreResponse>;
} = {
  status: {
    path: "/kvorumpb.Backup/Status",
    service: "kvorumpb.Backup",
    name: "Status",
    requestType: BackupStatusRequest,
    responseType: BackupStatusResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/backup/status"],
      traffic: "admin",
      audit: {"category":"access","name":"backup.status","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  snapshot: {
    path: "/kvorumpb.Backup/Snapshot",
    service: "kvorumpb.Backup",
    name: "Snapshot",
    requestType: BackupSnapshotRequest,
    responseType: BackupSnapshotResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/backup/snapshot"],
      traffic: "admin",
      audit: {"category":"admin","name":"backup.snapshot","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
  restore: {
    path: "/kvorumpb.Backup/Restore",
    service: "kvorumpb.Backup",
    name: "Restore",
    requestType: RestoreRequest,
    responseType: RestoreResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/backup/restore"],
      traffic: "admin",
      audit: {"category":"admin","name":"restore","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
