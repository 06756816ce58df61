/** Converts member, endpoint and alarm responses to plain data. */
import type { Member, ResponseHeader, StatusResponse } from "@kvorum/proto";
import type { EndpointStatus, MemberOutcome, ReportOf } from "../../report.ts";
import { ALARM_NAMES } from "../table-data.ts";
import { type Document, type Fields, listDocument } from "./document.ts";

function memberFields(member: Member): Fields {
  return {
    id: member.ID,
    name: member.name,
    peerUrls: member.peerURLs,
    clientUrls: member.clientURLs,
    isLearner: member.isLearner,
    isReadReplica: member.isReadReplica || undefined,
  };
}

interface MemberReport {
  readonly response: {
    readonly header: ResponseHeader | undefined;
    readonly member?: Member | undefined;
    readonly members: readonly Member[];
  };
  readonly outcome?: MemberOutcome | undefined;
}

export function membersDocument({ response, outcome }: MemberReport): Document {
  const { header, member, members } = response;
  const added = member === undefined ? {} : { member: memberFields(member) };
  const fields = {
    clusterId: header?.clusterId,
    ...added,
    members: members.map(memberFields),
    ...outcome,
  };
  return { fields, listField: "members" };
}

export function healthDocument({ items }: ReportOf<"endpointHealth">): Document {
  const endpoints = items.map(({ endpoint, health, took, error }) => ({
    endpoint,
    healthy: health,
    took,
    error: error === "" ? undefined : error,
  }));
  return listDocument("endpoints", endpoints);
}

function storageFields(status: StatusResponse): Fields {
  return {
    storageVersion: status.storageVersion,
    dbSize: status.dbSize,
    dbSizeInUse: status.dbSizeInUse,
    dbSizeQuota: status.dbSizeQuota,
  };
}

function statusFields({ endpoint, response: status, about }: EndpointStatus): Fields {
  const { downgradeInfo: downgrade, header } = status;
  return {
    endpoint,
    id: header?.memberId,
    clusterId: header?.clusterId,
    version: status.version,
    isLeader: status.leader === header?.memberId,
    isLearner: status.isLearner,
    isReadReplica: status.isReadReplica || undefined,
    leader: status.leader === 0n ? undefined : status.leader,
    errors: status.errors,
    revision: header?.revision,
    ...storageFields(status),
    raftTerm: status.raftTerm,
    raftIndex: status.raftIndex,
    raftAppliedIndex: status.raftAppliedIndex,
    downgradeTarget: downgrade?.enabled === true ? downgrade.targetVersion : undefined,
    kvorum: about,
  };
}

export function statusDocument({ items }: ReportOf<"endpointStatus">): Document {
  return listDocument("endpoints", items.map(statusFields));
}

export function endpointHashDocument({ items }: ReportOf<"endpointHashKv">): Document {
  const endpoints = items.map(({ endpoint, response }) => ({
    endpoint,
    hash: response.hash,
    hashRevision: response.hashRevision,
    compactRevision: response.compactRevision,
  }));
  return listDocument("endpoints", endpoints);
}

export function alarmDocument({ response }: ReportOf<"alarm">): Document {
  const alarms = response.alarms.map(({ memberID, alarm }) => ({
    memberId: memberID,
    alarm: ALARM_NAMES.get(alarm) ?? alarm,
  }));
  return listDocument("alarms", alarms);
}
