/**
 * Prints JSON like Go's encoding/json does for the structs of etcd's Go client. Most match the protobuf
 * messages, but lease responses inline the header's fields, and watch responses use Go field names.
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
  DowngradeResponse,
  Event,
  HashKVResponse,
  LeaseRevokeResponse,
  type LeaseTimeToLiveResponse,
  Member,
  MemberAddResponse,
  MemberListResponse,
  MemberPromoteResponse,
  MemberRemoveResponse,
  MemberUpdateResponse,
  type MessageType,
  MoveLeaderResponse,
  PutResponse,
  RangeResponse,
  ResponseHeader,
  StatusResponse,
  type TxnResponse,
  type WatchResponse,
  type MemberDetails,
} from "@kvorum/proto";
import { jsonArray, jsonBytes, jsonMessage, jsonObject, jsonString } from "../go/json.ts";
import { toSafeJson } from "../plain-json.ts";
import type { EndpointHealth, MemberOutcome, SnapshotStatus } from "../report.ts";
import type { Output } from "./output.ts";
import { formatJson, JsonText } from "./plain/json-text.ts";
import { valuesAsText } from "./plain/stored-value.ts";
import { createPrinter, type Formatters, type Printer } from "./printer.ts";
import { hexId } from "./table-data.ts";

/** Returns undefined for 0 and false, which omits the field. */
const omitEmpty = (value: number | boolean): string | undefined =>
  value === 0 || value === false ? undefined : String(value);

function messageFormatter<T>(type: MessageType<T>) {
  return ({ response }: { readonly response: T }, output: Output): void =>
    output.line(jsonMessage(type, response));
}

function header(value: ResponseHeader | undefined): string | undefined {
  return value === undefined ? undefined : jsonMessage(ResponseHeader, value);
}

/** Returns one JSON object with the header's fields followed by `fields`. */
function withInlinedHeader(
  value: ResponseHeader | undefined,
  fields: Readonly<Record<string, string | undefined>>,
): string {
  const body = jsonObject(fields);
  const headerJson = header(value) ?? "{}";
  return headerJson === "{}" ? body : `${headerJson.slice(0, -1)},${body.slice(1)}`;
}

function txn(response: TxnResponse): string {
  const responses = response.responses.map((operation) => {
    const { responseRange, responsePut, responseDeleteRange, responseTxn } = operation;
    return jsonObject({
      Response: jsonObject({
        response_range: responseRange && jsonMessage(RangeResponse, responseRange),
        response_put: responsePut && jsonMessage(PutResponse, responsePut),
        response_delete_range:
          responseDeleteRange && jsonMessage(DeleteRangeResponse, responseDeleteRange),
        response_txn: responseTxn && txn(responseTxn),
      }),
    });
  });
  return jsonObject({
    header: header(response.header),
    succeeded: omitEmpty(response.succeeded),
    responses: responses.length === 0 ? undefined : jsonArray(responses),
  });
}

function watch(response: WatchResponse): string {
  return jsonObject({
    Header: header(response.header) ?? "null",
    Events: arrayOrNull(response.events.map((event) => jsonMessage(Event, event))),
    CompactRevision: String(response.compactRevision),
    Canceled: String(response.canceled),
    Created: String(response.created),
    CancelReason: jsonString(response.cancelReason),
  });
}

function formatTimeToLive(response: LeaseTimeToLiveResponse): string {
  return withInlinedHeader(response.header, {
    id: String(response.ID),
    ttl: String(response.TTL),
    "granted-ttl": String(response.grantedTTL),
    keys: arrayOrNull(response.keys.map(jsonBytes)),
  });
}

function health(item: EndpointHealth): string {
  return jsonObject({
    endpoint: jsonString(item.endpoint),
    health: String(item.health),
    took: jsonString(item.took),
    error: item.error === "" ? undefined : jsonString(item.error),
  });
}

/** Go encodes a nil slice as null. */
const arrayOrNull = (items: readonly string[]): string =>
  items.length === 0 ? "null" : jsonArray(items);

function formatSnapshotStatus(status: SnapshotStatus): string {
  return jsonObject({
    hash: String(status.hash),
    revision: String(status.revision),
    totalKey: String(status.totalKey),
    totalSize: String(status.totalSize),
    version: jsonString(status.version),
  });
}

function formatHexHeader(value: ResponseHeader | undefined): string {
  if (value === undefined) return "null";
  return jsonObject({
    cluster_id: jsonString(hexId(value.clusterId)),
    member_id: jsonString(hexId(value.memberId)),
    revision: omitEmpty(value.revision),
    raft_term: omitEmpty(value.raftTerm),
  });
}

function formatHexMember(value: Member): string {
  const rest = jsonMessage(Member, { ...value, ID: 0n });
  const id = `{"ID":${jsonString(hexId(value.ID))}`;
  return rest === "{}" ? `${id}}` : `${id},${rest.slice(1)}`;
}

interface MembersResponse {
  readonly header: ResponseHeader | undefined;
  readonly member?: Member | undefined;
  readonly members: readonly Member[];
}

/** Formats a member response with IDs as hexadecimal strings. */
function formatHexMembers({ header, member, members }: MembersResponse): string {
  return jsonObject({
    header: formatHexHeader(header),
    member: member && formatHexMember(member),
    members: jsonArray(members.map(formatHexMember)),
  });
}

function memberFormatters(hex: boolean): Formatters {
  const formatter =
    <T extends MembersResponse>(type: MessageType<T>) =>
    (
      { response, outcome }: { readonly response: T; readonly outcome?: MemberOutcome | undefined },
      output: Output,
    ): void => {
      const json = hex ? formatHexMembers(response) : jsonMessage(type, response);
      // The response always has a header, so the outcome's fields follow a comma.
      output.line(
        outcome === undefined ? json : `${json.slice(0, -1)},${toSafeJson(outcome).slice(1)}`,
      );
    };
  return {
    memberAdd: formatter(MemberAddResponse),
    memberRemove: formatter(MemberRemoveResponse),
    memberUpdate: formatter(MemberUpdateResponse),
    memberPromote: formatter(MemberPromoteResponse),
    memberList: formatter(MemberListResponse),
  };
}

const leaseFormatters: Formatters = {
  leaseGrant: ({ response }, output) => {
    const { ID, TTL, error } = response;
    const body = { ID: String(ID), TTL: String(TTL), Error: jsonString(error) };
    output.line(withInlinedHeader(response.header, body));
  },
  leaseRevoke: messageFormatter(LeaseRevokeResponse),
  leaseKeepAlive: ({ response }, output) => {
    const body = { ID: String(response.ID), TTL: String(response.TTL) };
    output.line(withInlinedHeader(response.header, body));
  },
  leaseTimeToLive: ({ response }, output) => output.line(formatTimeToLive(response)),
  leaseList: ({ response }, output) => {
    const leases = response.leases.map(({ ID }) => jsonObject({ id: String(ID) }));
    output.line(withInlinedHeader(response.header, { leases: jsonArray(leases) }));
  },
};

const endpointFormatters: Formatters = {
  endpointHealth: ({ items }, output) => output.line(arrayOrNull(items.map(health))),
  endpointStatus: ({ items }, output) => {
    const entries = items.map(({ endpoint, response, about }) =>
      jsonObject({
        Endpoint: jsonString(endpoint),
        Status: jsonMessage(StatusResponse, response),
        Kvorum: about && JSON.stringify(publicDetails(about)),
      }),
    );
    output.line(arrayOrNull(entries));
  },
  endpointHashKv: ({ items }, output) => {
    const entries = items.map(({ endpoint, response }) =>
      jsonObject({ Endpoint: jsonString(endpoint), HashKV: jsonMessage(HashKVResponse, response) }),
    );
    output.line(arrayOrNull(entries));
  },
};

function formatListing(data: unknown): string {
  const hasDecodedObject = Object.values(data ?? {}).some((member) => member instanceof JsonText);
  return hasDecodedObject ? formatJson(data) : toSafeJson(data);
}

export function createJsonPrinter(hex: boolean): Printer {
  return createPrinter("json", {
    listing: ({ json }, output) => output.line(formatListing(valuesAsText(json()))),
    get: messageFormatter(RangeResponse),
    put: messageFormatter(PutResponse),
    del: messageFormatter(DeleteRangeResponse),
    txn: ({ response }, output) => output.line(txn(response)),
    watch: ({ response }, output) => output.line(watch(response)),
    ...leaseFormatters,
    ...memberFormatters(hex),
    ...endpointFormatters,
    alarm: messageFormatter(AlarmResponse),
    moveLeader: messageFormatter(MoveLeaderResponse),
    downgrade: messageFormatter(DowngradeResponse),
    authChange: messageFormatter(AuthEnableResponse),
    authStatus: messageFormatter(AuthStatusResponse),
    roleGet: messageFormatter(AuthRoleGetResponse),
    roleList: messageFormatter(AuthRoleListResponse),
    userGet: messageFormatter(AuthUserGetResponse),
    userList: messageFormatter(AuthUserListResponse),
    hashKv: ({ hash: { hash, hashRevision, compactRevision } }, output) =>
      output.line(JSON.stringify({ hash, hashRevision, compactRevision })),
    snapshotStatus: ({ status }, output) => output.line(formatSnapshotStatus(status)),
  });
}

/** The other details exist for `status` and `cert status`, and their format is internal. */
function publicDetails(details: MemberDetails): object {
  const { version, clusterVersion, certificates, lastLogTerm, lastLogIndex } = details;
  const { lastWriteMs, dataDir, refused } = details;
  return {
    version,
    clusterVersion,
    certificates,
    lastLogTerm,
    lastLogIndex,
    lastWriteMs,
    dataDir,
    refused,
  };
}
