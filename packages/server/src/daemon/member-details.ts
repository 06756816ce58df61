/** Member details beyond etcd's status: its release, its certificates, and how recent its data is. */
import type { MemberDetails, RejectedMember } from "@kvorum/proto";
import { KVORUM_VERSION } from "../base/lib/version.ts";
import type { Member } from "../member/member.ts";
import { type MetricFamily, gauge, labels } from "../base/metrics/metric-family.ts";
import type { Pki } from "../features/pki/pki.ts";
import type { TlsConfigs } from "./tls-configs.ts";

export function getMemberDetails(
  member: Member,
  { clients, peers, pki }: TlsConfigs,
  refused: readonly RejectedMember[],
): MemberDetails {
  const { dataDirectory: dataDir, lastEntry, lastWriteMs, releases } = member;
  const catchUps = member.core.catchUps.details;
  return {
    version: KVORUM_VERSION,
    clusterVersion: releases.lowestRelease,
    certificates: [clients, peers].flatMap((side) => side?.certificateExpiries() ?? []),
    lastLogTerm: lastEntry.term,
    lastLogIndex: lastEntry.index,
    ...(lastWriteMs !== undefined && { lastWriteMs }),
    dataDir,
    originId: member.originId?.toString(16),
    storageEngine: member.storageEngine,
    divergence: member.divergence.details,
    health: member.health.details,
    ...(refused.length > 0 && { refused }),
    ...(catchUps.length > 0 && { catchUps }),
    ...(pki !== undefined && { pki: pki.details }),
    ...member.featureDetails(),
  };
}

export function memberDetailsMetrics(details: MemberDetails, pki: Pki | undefined): MetricFamily[] {
  const { version, clusterVersion, storageEngine = "" } = details;
  // Alerts on this metric use thresholds of weeks, which a short-lived certificate is always below.
  const certificates = details.certificates.filter(({ side, renews }) => {
    return renews !== true || pki?.policy(side).isRenewedOnSchedule() !== true;
  });
  return [
    gauge(
      "kvorum_server_version",
      "The Kvorum release that this member runs, as a label with the value 1.",
      [[labels({ server_version: version }), 1]],
    ),
    gauge(
      "kvorum_cluster_version",
      "The lowest Kvorum release among the members, as a label with the value 1.",
      [[labels({ cluster_version: clusterVersion }), 1]],
    ),
    gauge(
      "kvorum_storage_engine",
      "The storage engine of this member, as a label with the value 1.",
      [[labels({ engine: storageEngine }), 1]],
    ),
    gauge(
      "kvorum_member_faults",
      "The number of faults that fail this member's health checks, such as a stalled disk or a deleted data file.",
      details.health?.faults.length ?? 0,
    ),
    gauge(
      "kvorum_old_members",
      "The number of members from before a restore that this member has heard from in the last few seconds.",
      details.restore?.oldMembers.length ?? 0,
    ),
    gauge(
      "kvorum_certificate_days_left",
      "Whole days until a certificate in use expires; negative once it has expired. Omits one whose renewal is on schedule.",
      certificates.map(({ side, use, daysLeft }) => [labels({ side, use }), daysLeft]),
    ),
    ...(pki?.metrics() ?? []),
  ];
}
