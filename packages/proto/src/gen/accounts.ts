// Written by scripts/generate-proto.ts. Do not edit: change the .proto file.
// Checks of user accounts that need their password hashes, which never leave a member.
import type { ApiMethod, MessageType } from "../wire/message-type.ts";
import { type BinaryReader, decodeWith } from "../wire/reader.ts";
import { type BinaryWriter, encodeWith } from "../wire/writer.ts";
import { ResponseHeader } from "./rpc.ts";

export interface EmptyPasswordsRequest {
}

export const EmptyPasswordsRequest: MessageType<EmptyPasswordsRequest> = {
  typeName: "kvorumpb.EmptyPasswordsRequest",
  create: createEmptyPasswordsRequest,
  write: writeEmptyPasswordsRequest,
  read: readEmptyPasswordsRequest,
  encode: (message) => encodeWith(message, writeEmptyPasswordsRequest),
  decode: (bytes) => decodeWith(bytes, readEmptyPasswordsRequest),
  fields: () => [
  ],
};

function createEmptyPasswordsRequest(): EmptyPasswordsRequest {
  return {};
}

function writeEmptyPasswordsRequest(_m: EmptyPasswordsRequest, _w: BinaryWriter): void {
}

function readEmptyPasswordsRequest(r: BinaryReader, end: number, target?: EmptyPasswordsRequest): EmptyPasswordsRequest {
  const m = target ?? createEmptyPasswordsRequest();
  while (r.pos < end) {
    r.skip(r.tag());
  }
  r.expectEnd(end);
  return m;
}

export interface EmptyPasswordsResponse {
  header: ResponseHeader | undefined;
  /** All such users among those checked so far. */
  users: string[];
  /** The number of users that remain to be checked. */
  unchecked: number;
}

export const EmptyPasswordsResponse: MessageType<EmptyPasswordsResponse> = {
  typeName: "kvorumpb.EmptyPasswordsResponse",
  create: createEmptyPasswordsResponse,
  write: writeEmptyPasswordsResponse,
  read: readEmptyPasswordsResponse,
  encode: (message) => encodeWith(message, writeEmptyPasswordsResponse),
  decode: (bytes) => decodeWith(bytes, readEmptyPasswordsResponse),
  fields: () => [
    { name: "header", localName: "header", number: 1, kind: "message", repeated: false, bigint: false, oneof: undefined, messageType: ResponseHeader as MessageType<unknown>, enumType: undefined },
    { name: "users", localName: "users", number: 2, kind: "string", repeated: true, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
    { name: "unchecked", localName: "unchecked", number: 3, kind: "int64", repeated: false, bigint: false, oneof: undefined, messageType: undefined, enumType: undefined },
  ],
};

function emptyEmptyPasswordsResponse(): EmptyPasswordsResponse {
  return {
    header: undefined,
    users: [],
    unchecked: 0,
  };
}

function createEmptyPasswordsResponse(init?: Partial<EmptyPasswordsResponse>): EmptyPasswordsResponse {
  if (init === undefined) {
    return emptyEmptyPasswordsResponse();
  }
  return {
    header: init.header,
    users: init.users ?? [],
    unchecked: init.unchecked ?? 0,
  };
}

function writeEmptyPasswordsResponse(m: EmptyPasswordsResponse, w: BinaryWriter): void {
  if (m.header !== undefined) {
    w.byte(10);
    const mark = w.fork(0);
    ResponseHeader.write(m.header, w);
    w.join(mark);
  }
  for (let i = 0; i < m.users.length; i++) {
    const value = m.users[i] as string;
    w.byte(18);
    w.string(value);
  }
  if (m.unchecked !== 0) {
    w.byte(24);
    w.int64Number(m.unchecked);
  }
}

function readEmptyPasswordsResponse(r: BinaryReader, end: number, target?: EmptyPasswordsResponse): EmptyPasswordsResponse {
  const m = target ?? emptyEmptyPasswordsResponse();
  while (r.pos < end) {
    const tag = r.tag();
    switch (tag) {
      case 10:
        m.header = ResponseHeader.read(r, r.enter(), m.header);
        r.leave();
        break;
      case 18:
        m.users.push(r.string());
        break;
      case 24:
        m.unchecked = r.int64Number();
        break;
      default:
        r.skip(tag);
    }
  }
  r.expectEnd(end);
  return m;
}

export const Accounts: {
  /**
   * Lists the users that accept an empty password. One call checks hashes for about a second, and the member remembers
   * the results. Repeat the call on the same member until `unchecked` is 0. Requires the root role.
   */
  readonly findEmptyPasswords: ApiMethod<EmptyPasswordsRequest, EmptyPasswordsResponse>;
} = {
  findEmptyPasswords: {
    path: "/kvorumpb.Accounts/FindEmptyPasswords",
    service: "kvorumpb.Accounts",
    name: "FindEmptyPasswords",
    requestType: EmptyPasswordsRequest,
    responseType: EmptyPasswordsResponse,
    requestStream: false,
    responseStream: false,
    options: {
      idempotency: "no-side-effects",
      routes: ["/v3/kvorum/accounts/find-empty-passwords"],
      traffic: "admin",
      audit: {"category":"access","name":"accounts.find-empty-passwords","hasSecrets":false,"isInvited":false},
      isOnLearner: false,
    },
  },
};
