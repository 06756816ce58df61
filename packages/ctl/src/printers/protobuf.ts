/**
 * Prints responses in protobuf encoding. etcd's Go client wraps most lease responses in structs in which only the
 * header is a protobuf message, so etcdctl prints only the header. This format does the same.
 */
import {
  AlarmResponse,
  AuthEnableResponse,
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  DeleteRangeResponse,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  type MessageType,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  TxnResponse,
  WatchResponse,
  LeaseRevokeResponse,
  MoveLeaderResponse,
  DowngradeResponse,
} from "@kvorum/proto";
import type { Output } from "./output.ts";
import { createPrinter, type Printer } from "./printer.ts";

function message<T>(type: MessageType<T>) {
  return ({ response }: { readonly response: T }, output: Output): void =>
    output.writeRaw(type.encode(response));
}

function headerOnly(
  { response }: { readonly response: { header: ResponseHeader | undefined } },
  output: Output,
): void {
  output.writeRaw(ResponseHeader.encode(response.header ?? ResponseHeader.create()));
}

export function createProtobufPrinter(): Printer {
  return createPrinter("protobuf", {
    get: message(RangeResponse),
    put: message(PutResponse),
    del: message(DeleteRangeResponse),
    txn: message(TxnResponse),
    watch: ({ response }, output) => {
      const { header, events, compactRevision, canceled, created } = response;
      const printed = { header, events, compactRevision, canceled, created };
      output.writeRaw(WatchResponse.encode(WatchResponse.create(printed)));
    },
    leaseGrant: headerOnly,
    leaseRevoke: message(LeaseRevokeResponse),
    leaseKeepAlive: headerOnly,
    leaseTimeToLive: headerOnly,
    leaseList: headerOnly,
    memberAdd: message(MemberAddResponse),
    memberRemove: message(MemberRemoveResponse),
    memberUpdate: message(MemberUpdateResponse),
    memberPromote: message(MemberPromoteResponse),
    memberList: message(MemberListResponse),
    alarm: message(AlarmResponse),
    moveLeader: message(MoveLeaderResponse),
    downgrade: message(DowngradeResponse),
    authChange: ({ response: { header } }, output) =>
      output.writeRaw(AuthEnableResponse.encode({ header })),
    authStatus: message(AuthStatusResponse),
    roleGet: message(AuthRoleGetResponse),
    roleList: message(AuthRoleListResponse),
    userGet: message(AuthUserGetResponse),
    userList: message(AuthUserListResponse),
  });
}
