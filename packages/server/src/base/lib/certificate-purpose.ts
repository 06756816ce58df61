/**
 * The purpose of a certificate that the cluster issued, recorded in a subject alternative name. One CA signs for members,
 * users and invitations, so the purpose is what keeps one from being used as another.
 */
export type CertificatePurpose =
  | { readonly kind: "member"; readonly memberId: bigint }
  | { readonly kind: "client" }
  | { readonly kind: "invitation"; readonly id: string };

/**
 * The type of that name. Under a CA with any name constraint, Go rejects a URI without a host, so the purpose is then
 * the common name of a directory name.
 */
export type PurposeForm = "uri" | "directoryName";

/** No member has this ID, so a certificate with it is not tied to one member's data. */
export const ANY_MEMBER_ID = 0n;

const PREFIX = "urn:kvorum:";

export function formatPurpose(purpose: CertificatePurpose): string {
  if (purpose.kind === "member") return `${PREFIX}member:${purpose.memberId.toString(16)}`;
  return purpose.kind === "client" ? `${PREFIX}client` : `${PREFIX}invitation:${purpose.id}`;
}

/** Node escapes commas inside a name, so no other name can imitate this entry. */
const ENTRY =
  /(?:^|, )(URI:|DirName:CN=)urn:kvorum:(?:member:([0-9a-f]{1,16})|invitation:([\w-]+)|client)(?:, |$)/;
const NAME_ENTRY = /(?:^|, )(?:URI:|DirName:CN=)urn:kvorum:name:([\w.-]+)(?:, |$)/;
const RESTORE_ENTRY = /(?:^|, )(?:URI:|DirName:CN=)urn:kvorum:restored:(\d+)(?:, |$)/;
const CLIENT_PORT_ENTRY = /(?:^|, )(?:URI:|DirName:CN=)urn:kvorum:port:client(?:, |$)/;

type Named = { readonly subjectAltName?: string | undefined } | undefined;

/** Returns undefined for a certificate that the cluster did not issue, or that a release before 0.3.0 did. */
export function getPurpose(certificate: Named): CertificatePurpose | undefined {
  const match = ENTRY.exec(certificate?.subjectAltName ?? "");
  if (match === null) return undefined;
  const [memberId, id] = match.slice(2);
  if (memberId !== undefined) return { kind: "member", memberId: BigInt(`0x${memberId}`) };
  return id === undefined ? { kind: "client" } : { kind: "invitation", id };
}

/** A second entry, of the same form, that limits a certificate with `ANY_MEMBER_ID` to one member name. */
export function formatMemberName(name: string): string {
  return `${PREFIX}name:${name}`;
}

export function getMemberName(certificate: Named): string | undefined {
  return NAME_ENTRY.exec(certificate?.subjectAltName ?? "")?.[1];
}

/** A further entry tells the members of a restored cluster from those of the old one, which had the same CA. */
export function formatRestoreTime(wallMs: number): string {
  return `${PREFIX}restored:${wallMs}`;
}

export function getRestoreTime(certificate: Named): number | undefined {
  const digits = RESTORE_ENTRY.exec(certificate?.subjectAltName ?? "")?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** A further entry keeps a certificate with shared names off the peer port, which identifies a member by its hosts. */
export const CLIENT_PORT_ONLY: string = `${PREFIX}port:client`;

export function isClientPortOnly(certificate: Named): boolean {
  return CLIENT_PORT_ENTRY.test(certificate?.subjectAltName ?? "");
}

export function getPurposeForm(certificate: Named): PurposeForm | undefined {
  const [, prefix] = ENTRY.exec(certificate?.subjectAltName ?? "") ?? [];
  if (prefix === undefined) return undefined;
  return prefix === "URI:" ? "uri" : "directoryName";
}
