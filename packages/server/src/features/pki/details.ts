/** Describes a member's certificates for `Status` and for the metrics. */
import type { ExpiringClient, PkiDetails, ServedCertificate } from "@kvorum/proto";
import { getCommonName } from "@kvorum/proto/go";
import { gauge, labels, type MetricFamily } from "../../base/metrics/metric-family.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";
import { getSchedule, includesCertificate, notAfterMs } from "./certificates.ts";
import type { Keystore } from "./keystore.ts";
import type { LocalMember } from "./local-member.ts";
import { type Side, SIDES } from "./managed-files.ts";

export function describePki(local: LocalMember, isRemoved: (id: bigint) => boolean): PkiDetails {
  const { keystore, state, writeError } = local;
  const { isManaged, isSigner, sides, trusted, rotation } = keystore;
  const error = writeError ?? keystore.keyError;
  const cas = trusted.map((ca) => ({
    fingerprint: getFingerprint(ca),
    commonName: getCommonName(ca),
    notAfterMs: notAfterMs(ca),
    sides: SIDES.filter((side) => includesCertificate(sides[side].trusted, ca)),
    hasKey: keystore.heldCa(ca) !== undefined,
  }));
  return {
    isManaged,
    isSigner,
    certificates: SIDES.flatMap((side) => describeServed(side, keystore) ?? []),
    cas,
    keyHolders: state.holders
      .filter((holder) => cas.some(({ fingerprint }) => fingerprint === holder.ca))
      .map((holder) => ({ ...holder, isRemoved: isRemoved(BigInt(`0x${holder.id}`)) })),
    ...(rotation !== undefined && {
      rotation: {
        generation: rotation.generation,
        phase: rotation.phase,
        ca: getFingerprint(rotation.certificate),
      },
    }),
    ...(error !== undefined && { error }),
  };
}

function describeServed(side: Side, keystore: Keystore): ServedCertificate | undefined {
  const [leaf] = keystore.sides[side].chain;
  if (leaf === undefined) return undefined;
  const issuer = keystore.issuer(side);
  return {
    side,
    commonName: getCommonName(leaf),
    notAfterMs: notAfterMs(leaf),
    ca: issuer === undefined ? "" : getFingerprint(issuer),
    ...(keystore.renews(side) && { renewAtMs: getSchedule(leaf).renewAtMs }),
  };
}

/** Returns false also for a certificate that is not renewed automatically. */
export function isRenewedOnSchedule(keystore: Keystore, side: Side, nowMs: number): boolean {
  const [leaf] = keystore.sides[side].chain;
  return leaf !== undefined && keystore.renews(side) && nowMs < getSchedule(leaf).overdueAtMs;
}

export function pkiMetrics(
  keystore: Keystore,
  nowMs: number,
  expiringClients: readonly ExpiringClient[],
): MetricFamily[] {
  const renewed = SIDES.filter((side) => keystore.renews(side));
  const expiries = renewed.map((side) => notAfterMs(keystore.sides[side].chain[0]!) / 1000);
  const isOverdue = renewed.some((side) => !isRenewedOnSchedule(keystore, side, nowMs));
  return [
    gauge(
      "kvorum_client_certificate_expiry_timestamp_seconds",
      "When the first client certificate in use expires, in seconds since the Unix epoch. Absent unless one expires soon.",
      expiringClients.slice(0, 1).map((client) => [labels({}), client.notAfterMs / 1000]),
    ),
    gauge(
      "kvorum_member_certificate_expiry_timestamp_seconds",
      "When this member's certificate expires, in seconds since the Unix epoch. Absent unless signers renew it.",
      renewed.length === 0 ? [] : [[labels({}), Math.min(...expiries)]],
    ),
    gauge(
      "kvorum_member_certificate_renewal_overdue",
      "1 if this member's certificate has passed half of its lifetime without being renewed, 0 otherwise.",
      Number(isOverdue),
    ),
    gauge(
      "kvorum_member_is_signer",
      "1 if this member holds the CA key and can issue certificates, 0 otherwise.",
      Number(keystore.isSigner),
    ),
  ];
}
