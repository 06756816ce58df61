/**
 * The default format, for users and shell scripts. Values are printed verbatim, as are keys when the output is a pipe.
 */
import {
  AlarmType,
  type DeleteRangeResponse,
  type KeyValue,
  type LeaseTimeToLiveResponse,
  prefixEnd,
  type PutResponse,
  type RangeResponse,
  type ResponseHeader,
  type TxnResponse,
  type WatchResponse,
  type Permission,
  Permission_Type,
} from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { ReportOf } from "../report.ts";
import type { Output, Part } from "./output.ts";
import { createPrinter, type Printer } from "./printer.ts";
import {
  ALARM_NAMES,
  endpointHashKvRows,
  endpointStatusRows,
  fileHashRows,
  hexId,
  leaseId,
  memberListRows,
  snapshotStatusRows,
  type TableData,
} from "./table-data.ts";
import { isOpenEnded } from "../input/key-range.ts";

const formatPaddedId = (id: bigint): string => hexId(id).padStart(16, " ");

const ROOT = "root";
const OPEN_END = "[, <open ended>";

function printPermission({ key, rangeEnd }: Permission, output: Output): void {
  if (rangeEnd.length === 0) {
    output.line("\t", key);
    return;
  }
  output.write("\t[", key, ", ");
  if (isOpenEnded(rangeEnd)) output.write("<open ended>");
  else output.write(rangeEnd, ")");
  const isPrefix = key.length > 0 && Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  if (isPrefix) output.write(" (prefix ", key, ")");
  output.line();
}

function printRole({ role, response }: ReportOf<"roleGet">, output: Output): void {
  const { READ, WRITE, READWRITE } = Permission_Type;
  output.line(`Role ${role}`);
  for (const [title, type] of [
    ["KV Read:", READ],
    ["KV Write:", WRITE],
  ] as const) {
    output.line(title);
    if (role === ROOT && response.perm.length === 0) output.line(`\t${OPEN_END}`);
    for (const permission of response.perm) {
      const { permType } = permission;
      if (permType === type || permType === READWRITE) printPermission(permission, output);
    }
  }
}

function printLines(names: readonly string[], output: Output): void {
  for (const name of names) output.line(name);
}

function printRows({ rows }: TableData, output: Output): void {
  for (const row of rows) output.line(row.join(", "));
}

/** Formats bytes as `\x66\x6f`. */
function hexEscape(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex").replaceAll(/../g, "\\x$&");
}

class KeyValueFormatter {
  readonly #formatBytes: (bytes: Uint8Array) => Part;

  constructor(hex: boolean) {
    this.#formatBytes = hex ? hexEscape : (bytes) => bytes;
  }

  pair(pair: KeyValue, output: Output, valueOnly = false): void {
    if (!valueOnly) output.line(this.#formatBytes(pair.key));
    output.writeRaw(this.#formatBytes(pair.value));
    output.line();
  }

  get(response: RangeResponse, output: Output, valueOnly = false): void {
    for (const pair of response.kvs) this.pair(pair, output, valueOnly);
  }

  put(response: PutResponse, output: Output): void {
    output.line("OK");
    if (response.prevKv !== undefined) this.pair(response.prevKv, output);
  }

  del(response: DeleteRangeResponse, output: Output): void {
    output.line(String(response.deleted));
    for (const pair of response.prevKvs) this.pair(pair, output);
  }

  txn(response: TxnResponse, output: Output): void {
    output.line(response.succeeded ? "SUCCESS" : "FAILURE");
    for (const operation of response.responses) {
      output.line();
      if (operation.responsePut !== undefined) this.put(operation.responsePut, output);
      else if (operation.responseRange !== undefined) this.get(operation.responseRange, output);
      else if (operation.responseDeleteRange !== undefined) {
        this.del(operation.responseDeleteRange, output);
      } else output.line("unexpected response");
    }
  }

  watch(response: WatchResponse, output: Output): void {
    const { good, bad } = output.style;
    for (const event of response.events) {
      output.line(event.type === 0 ? good("PUT") : bad("DELETE"));
      if (event.prevKv !== undefined) this.pair(event.prevKv, output);
      if (event.kv !== undefined) this.pair(event.kv, output);
    }
  }
}

function printTimeToLive(response: LeaseTimeToLiveResponse, keys: boolean, output: Output): void {
  const { ID, TTL, grantedTTL } = response;
  if (grantedTTL === 0 && TTL === -1) {
    output.line(`lease ${leaseId(ID)} already expired`);
    return;
  }
  output.write(`lease ${leaseId(ID)} granted with TTL(${grantedTTL}s), remaining(${TTL}s)`);
  if (keys) {
    output.write(", attached keys([");
    for (const [i, key] of response.keys.entries()) output.write(i === 0 ? "" : " ", key);
    output.write("])");
  }
  output.line();
}

function memberChangeFormatter(action: string) {
  return (
    report: { readonly id: bigint; readonly response: { header: ResponseHeader | undefined } },
    output: Output,
  ): void => {
    const clusterId = report.response.header?.clusterId ?? 0n;
    output.line(
      `Member ${formatPaddedId(report.id)} ${action} cluster ${formatPaddedId(clusterId)}`,
    );
  };
}

/** Prints the added member, then the settings to start it with. */
function memberAdd({ response, name, peerUrls }: ReportOf<"memberAdd">, output: Output): void {
  const added = response.member;
  const isReadReplica = added?.isReadReplica === true;
  const role = isReadReplica
    ? " as read replica "
    : added?.isLearner === true
      ? " as learner "
      : " ";
  const cluster = formatPaddedId(response.header?.clusterId ?? 0n);
  output.line(`Member ${formatPaddedId(added?.ID ?? 0n)} added${role}to cluster ${cluster}`);
  const initialCluster = response.members.flatMap((member) =>
    member.peerURLs.map((url) => `${member.ID === added?.ID ? name : member.name}=${url}`),
  );
  output.line();
  output.line(`ETCD_NAME=${quote(name)}`);
  output.line(`ETCD_INITIAL_CLUSTER=${quote(initialCluster.join(","))}`);
  output.line(`ETCD_INITIAL_ADVERTISE_PEER_URLS=${quote(peerUrls)}`);
  output.line('ETCD_INITIAL_CLUSTER_STATE="existing"');
  if (isReadReplica) output.line('ETCD_READ_REPLICA="true"');
}

function endpointHealth({ items }: ReportOf<"endpointHealth">, output: Output): void {
  const { good, bad } = output.style;
  for (const { endpoint, took, error } of items) {
    if (error === "") {
      const text = `successfully committed proposal: took = ${took}`;
      output.line(`${endpoint} is ${good("healthy")}: ${text}`);
    } else {
      output.errorLine(`${endpoint} is ${bad("unhealthy")}: failed to commit proposal: ${error}`);
    }
  }
}

function alarm({ response }: ReportOf<"alarm">, output: Output): void {
  for (const { memberID, alarm: type } of response.alarms) {
    const fields: string[] = [];
    if (memberID !== 0n) fields.push(`memberID:${memberID}`);
    if (type !== AlarmType.NONE) fields.push(`alarm:${ALARM_NAMES.get(type) ?? type}`);
    output.line(fields.join(" "));
  }
}

export function createSimplePrinter(hex: boolean): Printer {
  const pairs = new KeyValueFormatter(hex);
  return createPrinter("simple", {
    listing: ({ lines }, output) => {
      for (const line of lines(output.style)) output.line(line);
    },
    get: ({ response, valueOnly }, output) => pairs.get(response, output, valueOnly),
    put: ({ response }, output) => pairs.put(response, output),
    del: ({ response }, output) => pairs.del(response, output),
    txn: ({ response }, output) => pairs.txn(response, output),
    watch: ({ response }, output) => pairs.watch(response, output),
    leaseGrant: ({ response: { ID, TTL } }, output) =>
      output.line(`lease ${leaseId(ID)} granted with TTL(${TTL}s)`),
    leaseRevoke: ({ id }, output) => output.line(`lease ${leaseId(id)} revoked`),
    leaseKeepAlive: ({ response: { ID, TTL } }, output) =>
      output.line(`lease ${leaseId(ID)} keepalived with TTL(${TTL})`),
    leaseTimeToLive: ({ response, keys }, output) => printTimeToLive(response, keys, output),
    leaseLost: ({ id }, output) => output.line(`lease ${leaseId(id)} expired or revoked.`),
    leaseList: ({ response: { leases } }, output) => {
      output.line(`found ${leases.length} leases`);
      for (const { ID } of leases) output.line(leaseId(ID));
    },
    memberAdd,
    memberRemove: memberChangeFormatter("removed from"),
    memberUpdate: memberChangeFormatter("updated in"),
    memberPromote: memberChangeFormatter("promoted in"),
    memberList: ({ response }, output) => printRows(memberListRows(response.members), output),
    endpointHealth,
    endpointStatus: (report, output) => printRows(endpointStatusRows(report), output),
    endpointHashKv: (report, output) => printRows(endpointHashKvRows(report), output),
    moveLeader: ({ from, to }, output) =>
      output.line(`Leadership transferred from ${hexId(from)} to ${hexId(to)}`),
    alarm,
    downgrade: ({ action, response }, output) =>
      output.line(`Downgrade ${action} success, cluster version ${response.version}`),
    authChange: ({ text }, output) => output.line(text),
    authStatus: ({ response }, output) => {
      output.line(`Authentication Status: ${response.enabled}`);
      output.line(`AuthRevision: ${response.authRevision}`);
    },
    roleGet: printRole,
    roleList: ({ response }, output) => printLines(response.roles, output),
    userGet: ({ name, response }, output) => {
      output.line(`User: ${name}`);
      output.line(`Roles:${response.roles.map((role) => ` ${role}`).join("")}`);
    },
    userList: ({ response }, output) => printLines(response.users, output),
    hashKv: ({ hash }, output) => printRows(fileHashRows(hash), output),
    snapshotStatus: ({ status }, output) => printRows(snapshotStatusRows(status), output),
  });
}
