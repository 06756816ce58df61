// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Cluster-wide settings, which override the flags of individual members.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { Setting } from "./invitation.ts";
import { ResponseHeader } from "./rpc.ts";

export interface SettingsChangeRequest {
  /** Sizes may have a unit, as in 8GiB. */
  set: Setting[];
  /** The settings to unset, so that each member uses its own flag again. */
  unset: string[];
}

export const SettingsChangeRequest: MessageType<SettingsChangeRequest> = {
  typeName: "kvorumpb.SettingsChangeRequest",
  create: createSettingsChangeRequest,
  write: writeSettingsChangeRequest,
  read: readSettingsChangeRequest,
  encode: (message) => encodeWith(message, writeSettingsChangeRequest),
  decode: (bytes) => decodeWith(bytes, readSettingsChangeRequest),
  fields: () => [
    { name: "set", localName: "set", number: 1, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: Setting as MessageType<unknown>, enumType: undefined },
    { name: "unset", localName: "unset", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptySettingsChangeRequest(): SettingsChangeRequest {
  return {
    set: [],
    unset: [],
  };
}

function createSettingsChangeRequest(init?: Partial<SettingsChangeRequest>): SettingsChangeRequest {
  if (init === undefined) {
    return emptySettingsChangeRequest();
  }
  return {
    set: init.set ?? [],
    unset: init.unset ?? [],
  };
}

function writeSettingsChangeRequest(m: SettingsChangeRequest, w: BinaryWriter): void {
  for (let i = 0; i < m.set.length; i++) {
    const value = m.set[i] as Setting;
    w.byte(10);
    const mark = w.fork(0);
    Setting.write(value, w);
    w.join(mark);
  }
  for (let i = 0; i < m.unset.length; i++) {
    const value = m.unset[i] as string;
    w.byte(18);
    w.string(value);
  }
}

function readSettingsChangeRequest(r: BinaryReader, end: number, target?: SettingsChangeRequest): SettingsChangeRequest {
  const m = target ?? emptySettingsChangeRequest();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.set.push(Setting.read(r, r.enter()));
        r.leave();
        break;
      case 18:
        m.unset.push(r.string());
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export interface SettingsChangeResponse {
  header: ResponseHeader | undefined;
}

export const SettingsChangeResponse: MessageType<SettingsChangeResponse> = {
  typeName: "kvorumpb.SettingsChangeResponse",
  create: createSettingsChangeResponse,
  write: writeSettingsChangeResponse,
  read: readSettingsChangeResponse,
  encode: (message) => encodeWith(message, writeSettingsChangeResponse),
  decode: (bytes) => decodeWith(bytes, readSettingsChangeResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
  ],
};

function emptySettingsChangeResponse(): SettingsChangeResponse {
  return {
    header: undefined,
  };
}

function createSettingsChangeResponse(init?: Partial<SettingsChangeResponse>): SettingsChangeResponse {
  if (init === undefined) {
    return emptySettingsChangeResponse();
  }
  return {
    header: init.header,
  };
}

function writeSettingsChangeResponse(m: SettingsChangeResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
}

function readSettingsChangeResponse(r: BinaryReader, end: number, target?: SettingsChangeResponse): SettingsChangeResponse {
  const m = target ?? emptySettingsChangeResponse();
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

export interface SettingsListRequest {
}

export const SettingsListRequest: MessageType<SettingsListRequest> = {
  typeName: "kvorumpb.SettingsListRequest",
  create: createSettingsListRequest,
  write: writeSettingsListRequest,
  read: readSettingsListRequest,
  encode: (message) => encodeWith(message, writeSettingsListRequest),
  decode: (bytes) => decodeWith(bytes, readSettingsListRequest),
  fields: () => [
  ],
};

function createSettingsListRequest(): SettingsListRequest {
  return {};
}

function writeSettingsListRequest(_m: SettingsListRequest, _w: BinaryWriter): void {
}

function readSettingsListRequest(r: BinaryReader, end: number, target?: SettingsListRequest): SettingsListRequest {
  const m = target ?? createSettingsListRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface SettingsListResponse {
  header: ResponseHeader | undefined;
  /** All settings that can be set cluster-wide. */
  settings: SettingState[];
}

export const SettingsListResponse: MessageType<SettingsListResponse> = {
  typeName: "kvorumpb.SettingsListResponse",
  create: createSettingsListResponse,
  write: writeSettingsListResponse,
  read: readSettingsListResponse,
  encode: (message) => encodeWith(message, writeSettingsListResponse),
  decode: (bytes) => decodeWith(bytes, readSettingsListResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "settings", localName: "settings", number: 2, kind: "message", repeated: true, bigint: false, oneof: undefined, messageType: SettingState as MessageType<unknown>, enumType: undefined },
  ],
};

function emptySettingsListResponse(): SettingsListResponse {
  return {
    header: undefined,
    settings: [],
  };
}

function createSettingsListResponse(init?: Partial<SettingsListResponse>): SettingsListResponse {
  if (init === undefined) {
    return emptySettingsListResponse();
  }
  return {
    header: init.header,
    settings: init.settings ?? [],
  };
}

function writeSettingsListResponse(m: SettingsListResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.settings.length; i++) {
    const value = m.settings[i] as SettingState;
    w.byte(18);
    const mark = w.fork(0);
    writeSettingState(value, w);
    w.join(mark);
  }
}

function readSettingsListResponse(r: BinaryReader, end: number, target?: SettingsListResponse): SettingsListResponse {
  const m = target ?? emptySettingsListResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.settings.push(readSettingState(r, r.enter()));
        r.leave();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

/** Values are normalized, so they can be compared as strings. */
export interface SettingState {
  name: string;
  /** The cluster-wide value; empty if it is not set. */
  cluster: string;
  /** The responding member's own flag value, which applies if there is no cluster-wide value. */
  own: string;
}

export const SettingState: MessageType<SettingState> = {
  typeName: "kvorumpb.SettingState",
  create: createSettingState,
  write: writeSettingState,
  read: readSettingState,
  encode: (message) => encodeWith(message, writeSettingState),
  decode: (bytes) => decodeWith(bytes, readSettingState),
  fields: () => [
    { name: "name", localName: "name", number: 1, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "cluster", localName: "cluster", number: 2, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "own", localName: "own", number: 3, kind: "string", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptySettingState(): SettingState {
  return {
    name: "",
    cluster: "",
    own: "",
  };
}

function createSettingState(init?: Partial<SettingState>): SettingState {
  if (init === undefined) {
    return emptySettingState();
  }
  return {
    name: init.name ?? "",
    cluster: init.cluster ?? "",
    own: init.own ?? "",
  };
}

function writeSettingState(m: SettingState, w: BinaryWriter): void {
  if (m.name.length !== 0) {
    w.byte(10);
    w.string(m.name);
  }
  if (m.cluster.length !== 0) {
    w.byte(18);
    w.string(m.cluster);
  }
  if (m.own.length !== 0) {
    w.byte(26);
    w.string(m.own);
  }
}

function readSettingState(r: BinaryReader, end: number, target?: SettingState): SettingState {
  const m = target ?? emptySettingState();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.name = r.string();
        break;
      case 18:
        m.cluster = r.string();
        break;
      case 26:
        m.own = r.string();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Settings: {
  /** Sets and unsets settings atomically. Requires the root role. */
  readonly change: ApiMethod<SettingsChangeRequest, SettingsChangeResponse>;
  /** Returns the cluster-wide values and the flags of the responding member. */
  readonly list: ApiMethod<SettingsListRequest, SettingsListResponse>;
} = {
  change: {
    path: "/kvorumpb.Settings/Change",
    service: "kvorumpb.Settings",
    name: "Change",
    requestType: SettingsChangeRequest,
    responseType: SettingsChangeResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "unknown",
      routes: ["/v3/kvorum/settings/change"],
      traffic: "admin",
      audit: {"category":"admin","name":"settings.change","hasSecrets":true,"isInvited":false},
      isOnLearner: false,
    },
  },
  list: {
    path: "/kvorumpb.Settings/List",
    service: "kvorumpb.Settings",
    name: "List",
    requestType: SettingsListRequest,
    responseType: SettingsListResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/settings/list"],
      traffic: "admin",
      audit: {"category":"access","name":"settings.list","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
