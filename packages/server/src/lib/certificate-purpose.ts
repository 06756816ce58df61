/**
 * The purpose of a certificate that the cluster issued, recorded in a URI subject alternative name. One CA signs for
 * members, users and invitations, so the purpose is what keeps one from being used as another.
 */
export type CertificatePurpose =
  | { readonly kind: "member"; readonly memberId: bigint }
  | { readonly kind: "client" }
  | { readonly kind: "invitation"; readonly id: string };

const PREFIX = "urn:kvorum:";

export function formatPurpose(purpose: CertificatePurpose): string {
  if (purpose.kind === "member") return `${PREFIX}member:${purpose.memberId.toString(16)}`;
  return purpose.kind === "client" ? `${PREFIX}client` : `${PREFIX}invitation:${purpose.id}`;
}

/** Node escapes commas inside a name, so no other name can imitate this entry. */
const ENTRY =
  /(?:^|, )URI:urn:kvorum:(?:member:([0-9a-f]{1,16})|invitation:([\w-]+)|client)(?:, |$)/;

/** Returns undefined for a certificate that the cluster did not issue, or that a release before 0.3.0 did. */
export function getPurpose(
  certificate: { readonly subjectAltName?: string | undefined } | undefined,
): CertificatePurpose | undefined {
  const match = ENTRY.exec(certificate?.subjectAltName ?? "");
  if (match === null) return undefined;
  const [, memberId, id] = match;
  if (memberId !== undefined) return { kind: "member", memberId: BigInt(`0x${memberId}`) };
  return id === undefined ? { kind: "client" } : { kind: "invitation", id };
}
