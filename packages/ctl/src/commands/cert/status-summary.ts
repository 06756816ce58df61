/** Gathers the facts that `cert status` shows. */
import type { KeyHolder, RotationStatus, TrustedCa } from "@kvorum/proto";
import type { CallerCertificate } from "../../diagnosis/caller-certificate.ts";
import { certificates } from "../../diagnosis/checks/certificates.ts";
import { findOutdatedNames } from "../../diagnosis/checks/shared-names.ts";
import { currentRotation, isOverdue, keyHolders, trustedCas } from "../../diagnosis/cluster-pki.ts";
import { diagnose, type Diagnosis } from "../../diagnosis/diagnose.ts";
import { CLUSTER } from "../../diagnosis/finding.ts";
import type { ClusterState, MemberState } from "../../diagnosis/observations.ts";
import type { StaleClient, StaleClients } from "./stale-clients.ts";

const DAY_MS = 86_400_000;

export interface CertificateRow {
  readonly side: "client" | "peer";
  readonly daysLeft: number;
  readonly notAfterMs: number;
  readonly renewAtMs?: number;
  readonly ca?: string;
  readonly state: "valid" | "overdue" | "expired";
}

export interface MemberRow {
  readonly id: bigint;
  readonly name: string;
  readonly isChecked: boolean;
  /** Undefined if the member does not report it. */
  readonly isSigner: boolean | undefined;
  readonly certificates: readonly CertificateRow[];
}

export interface StatusSummary {
  readonly now: number;
  readonly members: readonly MemberRow[];
  readonly cas: readonly TrustedCa[];
  readonly keyHolders: readonly KeyHolder[];
  readonly caller: CallerCertificate | undefined;
  readonly rotation: RotationStatus | undefined;
  readonly staleClients: readonly StaleClient[];
  readonly diagnosis: Diagnosis;
  /** True if a certificate has expired, is overdue for renewal or has outdated shared names, or if a member was not checked. */
  readonly needsAttention: boolean;
}

function certificateRows(member: MemberState, now: number): readonly CertificateRow[] {
  const { about, certificateExpiry } = member;
  const expiry = (notAfterMs: number): Omit<CertificateRow, "side"> => ({
    notAfterMs,
    daysLeft: Math.floor((notAfterMs - now) / DAY_MS),
    state: notAfterMs > now ? "valid" : "expired",
  });
  if (about === undefined) {
    return certificateExpiry === undefined
      ? []
      : [{ side: "client", ...expiry(certificateExpiry) }];
  }
  return (about.pki?.certificates ?? []).map((served) => {
    const row = { ...served, ...expiry(served.notAfterMs) };
    return row.state === "valid" && isOverdue(served, now) ? { ...row, state: "overdue" } : row;
  });
}

/** Returns the members that did not respond, and those whose certificates could not be read. */
function uncheckedMembers({ members }: ClusterState): StaleClients["unchecked"] {
  return members.flatMap(({ name, status, about, metrics }) => {
    if ("missing" in status) return [{ name, reason: status.missing }];
    // The certificate of an etcd member is read from the connection that fetches its metrics.
    return about === undefined && "missing" in metrics ? [{ name, reason: metrics.missing }] : [];
  });
}

export function summarize(state: ClusterState, stale: StaleClients): StatusSummary {
  const { now } = state;
  const views = state.members.flatMap(({ about }) => about?.pki ?? []);
  const unchecked = uncheckedMembers(state);
  const members = state.members.map((member) => ({
    id: member.id,
    name: member.name,
    isChecked: unchecked.every(({ name }) => name !== member.name),
    isSigner: member.about?.pki?.isSigner,
    certificates: certificateRows(member, now),
  }));
  const { findings } = diagnose(state, [certificates]);
  const gaps = [
    ...unchecked.map(({ name, reason }) => ({ where: name, reason, check: certificates.name })),
    ...(state.memberListError === undefined
      ? []
      : [{ where: CLUSTER, reason: state.memberListError, check: "member list" }]),
    ...stale.unchecked.map(({ name, reason }) => ({ where: name, reason, check: "clients" })),
  ];
  return {
    now,
    members,
    cas: trustedCas(views),
    // Members report them in the order of their random IDs.
    keyHolders: keyHolders(views).toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    caller: state.callerCertificate,
    rotation: currentRotation(views),
    staleClients: stale.clients,
    diagnosis: { findings, gaps },
    needsAttention:
      gaps.length > 0 ||
      findOutdatedNames(state).length > 0 ||
      findings.some(({ severity }) => severity === "critical") ||
      members.some((member) => member.certificates.some((row) => row.state !== "valid")),
  };
}
