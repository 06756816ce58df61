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

function messageFormatter<T>(type: MessageType<T>) {
  return ({ response }: { readonly response: T }, output: Output): void =>
    output.writeRaw(type.encode(response));
}

function printHeaderOnly(
  { response }: { readonly response: { header: ResponseHeader | undefined } },
  output: Output,
): void {
  output.writeRaw(ResponseHeader.encode(response.header ?? ResponseHeader.create()));
}

export function createProtobufPrinter(): Printer {
  return createPrinter("protobuf", {
    get: messageFormatter(RangeResponse),
    put: messageFormatter(PutResponse),
    del: messageFormatter(DeleteRangeResponse),
    txn: messageFormatter(TxnResponse),
    watch: ({ response }, output) => {
      const { header, events, compactRevision, canceled, created } = response;
      const printed = { header, events, compactRevision, canceled, created };
      output.writeRaw(WatchResponse.encode(WatchResponse.create(printed)));
    },
    leaseGrant: printHeaderOnly,
    leaseRevoke: messageFormatter(LeaseRevokeResponse),
    leaseKeepAlive: printHeaderOnly,
    leaseTimeToLive: printHeaderOnly,
    leaseList: printHeaderOnly,
    memberAdd: messageFormatter(MemberAddResponse),
    memberRemove: messageFormatter(MemberRemoveResponse),
    memberUpdate: messageFormatter(MemberUpdateResponse),
    memberPromote: messageFormatter(MemberPromoteResponse),
    memberList: messageFormatter(MemberListResponse),
    alarm: messageFormatter(AlarmResponse),
    moveLeader: messageFormatter(MoveLeaderResponse),
    downgrade: messageFormatter(DowngradeResponse),
    authChange: ({ response: { header } }, output) =>
      output.writeRaw(AuthEnableResponse.encode({ header })),
    authStatus: messageFormatter(AuthStatusResponse),
    roleGet: messageFormatter(AuthRoleGetResponse),
    roleList: messageFormatter(AuthRoleListResponse),
    userGet: messageFormatter(AuthUserGetResponse),
    userList: messageFormatter(AuthUserListResponse),
  });
}
