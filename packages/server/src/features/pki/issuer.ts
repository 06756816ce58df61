/** Issues the three kinds of certificates: for members, users and invitations. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import {
  canonicalHost,
  EtcdError,
  GrpcCode,
  isLoopbackHost,
  isUnspecifiedHost,
} from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import {
  ANY_MEMBER_ID,
  CLIENT_PORT_ONLY,
  formatMemberName,
  formatPurpose,
  formatRestoreTime,
  type PurposeForm,
} from "../../base/lib/certificate-purpose.ts";
import { toError } from "../../base/lib/error-code.ts";
import { failedPrecondition, invalidArgument } from "../../base/lib/status-errors.ts";
import { quoteInput } from "../../base/lib/value-error.ts";
import { readCertificateRequest } from "../../transport/tls/certificate-request.ts";
import { isIssuedBy } from "../../transport/tls/revocation.ts";
import type { ConstrainedNames } from "../../transport/tls/name-constraints.ts";
import type { SigningCa, SigningRequest } from "../../transport/tls/signing-ca.ts";
import { formatCertificates, notAfterMs, parseCertificates } from "./certificates.ts";
import type { Keystore } from "./keystore.ts";
import { type Side, sideFlag } from "./managed-files.ts";

const CLIENT_TTL_SECONDS: number = 365 * 24 * 60 * 60;
/** RFC 5280's limit for a common name, in characters. */
const COMMON_NAME_MAX = 64;
const MEMBER_NAME = /^\w[\w.-]{0,63}$/;
const HOST_NAME = /^(?:\*\.)?(?:\w[\w-]*\.)*(?![0-9]+$)\w[\w-]*$/;
/** RFC 1035 limits a name to 253 characters, and a label to 63. */
const OVERLONG_NAME = /^.{254}|[^.]{64}/s;

export interface MemberSubject {
  readonly memberId: bigint;
  readonly commonName: string;
  readonly hosts: readonly string[];
  readonly publicKey: KeyObject;
  /** Undefined for a certificate that expires with the CA. */
  readonly notAfterMs: number | undefined;
  readonly form: PurposeForm;
  /** The only name under which the certificate may join. */
  readonly memberName?: string;
  /** See `Keystore.restoredMs`. */
  readonly restoredMs?: number | undefined;
  /** True if `hosts` has shared names. */
  readonly isClientPortOnly?: boolean;
}

/** A member whose certificate is kept outside its data directory, and outlives it. */
export interface HostSubject {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly csr: Uint8Array;
  /** 0 for the default. */
  readonly ttlSeconds: number;
  /** Default: `name`. */
  readonly commonName?: string | undefined;
}

export interface ClientSubject {
  readonly user: string;
  readonly csr: Uint8Array;
  /** 0 for the default. */
  readonly ttlSeconds: number;
  readonly hosts?: readonly string[];
}

export interface IssuedClientCertificate {
  readonly certificate: string;
  readonly trustedCas: string;
  readonly expires: number;
}

/** Throws an `EtcdError` that says why the member cannot sign for `side`. */
export function requireSigningCa(keystore: Keystore, side: Side): SigningCa {
  const ca = keystore.signingCa(side);
  if (ca !== undefined) return requireValid(ca);
  if (keystore.keyError !== undefined) throw failedPrecondition(keystore.keyError);
  if (keystore.cas.length === 0) {
    throw failedPrecondition("this member holds no CA key: use a signer (kvorumctl cert status)");
  }
  if (keystore.rotation !== undefined) {
    throw failedPrecondition(
      "this member holds no key of the current CA: complete the rotation with kvorumctl cert rotate-ca, or use another signer",
    );
  }
  throw failedPrecondition(
    `clients and peers have separate CAs, and this member lacks the key of the one in --${sideFlag(side, "trusted-ca-file")}: ` +
      "give it both --ca-key-file and --peer-ca-key-file, or neither to issue certificates yourself",
  );
}

function requireValid(ca: SigningCa): SigningCa {
  try {
    ca.checkValidity();
    return ca;
  } catch (error) {
    throw failedPrecondition(toError(error).message);
  }
}

/** Returns the CA for the certificate that a member serves on `side`. */
export function servingCa(keystore: Keystore, side: Side): SigningCa {
  const ca = requireSigningCa(keystore, side);
  const peerCa = keystore.signingCa("peer");
  const [own] = keystore.sides[side].chain;
  // With separate CAs, the client CA may only identify clients, which then verify members against the peer CA.
  return own !== undefined && peerCa !== undefined && isIssuedBy(own, peerCa.certificate)
    ? peerCa
    : ca;
}

/** Returns the certificates to send after a leaf of `ca`, for verifiers that do not trust `ca` itself. */
export function intermediates(ca: X509Certificate, rotation?: Keystore["rotation"]): string {
  if (rotation?.certificate.raw.equals(ca.raw) === true) {
    return rotation.phase === "complete" ? "" : rotation.crossChain;
  }
  return ca.checkIssued(ca) ? "" : ca.toString();
}

/** Rejects with an `EtcdError` if the CA's name constraints forbid the certificate. */
export async function checkNames(ca: SigningCa, names: ConstrainedNames): Promise<void> {
  const violation = await ca.findViolation(names);
  if (violation !== undefined) {
    const others = { ...names, hosts: names.hosts.filter((host) => !isLoopbackHost(host)) };
    const isLoopback =
      (await ca.findViolation({ hosts: others.hosts })) === undefined &&
      (await ca.findViolation({ hosts: names.hosts })) !== undefined;
    throw failedPrecondition(
      isLoopback
        ? `${violation}: members also serve clients on their own host, so use a CA that permits localhost and the loopback address`
        : `${violation}: use other names, or a CA that permits these`,
    );
  }
}

async function sign(
  ca: SigningCa,
  request: SigningRequest,
  names: readonly string[],
  form: PurposeForm,
): Promise<string> {
  await checkNames(ca, request);
  return ca.sign({ ...request, ...(form === "uri" ? { uris: names } : { directoryNames: names }) });
}

/** Returns the certificate followed by its intermediates, in PEM. */
export async function signMember(
  ca: SigningCa,
  {
    memberId,
    notAfterMs,
    form,
    memberName,
    restoredMs,
    isClientPortOnly,
    ...subject
  }: MemberSubject,
  rotation?: Keystore["rotation"],
): Promise<string> {
  const request: SigningRequest = {
    ...subject,
    ...(notAfterMs !== undefined && { notAfterMs }),
    usages: ["server", "client"],
  };
  const names = [formatPurpose({ kind: "member", memberId })];
  if (memberName !== undefined) names.push(formatMemberName(memberName));
  if (restoredMs !== undefined) names.push(formatRestoreTime(restoredMs));
  if (isClientPortOnly === true) names.push(CLIENT_PORT_ONLY);
  const certificate = await sign(ca, request, names, form);
  return certificate + intermediates(ca.certificate, rotation);
}

function toExpiry(clock: Clock, ttlSeconds: number): number {
  if (ttlSeconds < 0) throw invalidArgument("the TTL must not be negative");
  return clock.wallMs() + (ttlSeconds || CLIENT_TTL_SECONDS) * 1000;
}

/** Throws an `EtcdError` unless a certificate can name `host`. */
export function checkHost(host: string): void {
  const isValid =
    isIP(host) === 0
      ? !OVERLONG_NAME.test(host) && HOST_NAME.test(host)
      : !isUnspecifiedHost(host) && !host.includes("%");
  if (isValid) return;
  throw invalidArgument(
    `invalid host ${quoteInput(host)}: give an IP address or a host name, without a scheme or port`,
  );
}

/** The certificate serves both ports. Its name and hosts limit it to one member. */
export async function signHost(
  keystore: Keystore,
  { name, hosts: given, csr, ttlSeconds, commonName = name }: HostSubject,
  { clock, form }: { readonly clock: Clock; readonly form: PurposeForm },
): Promise<IssuedClientCertificate> {
  if (!MEMBER_NAME.test(name)) {
    throw invalidArgument(
      `invalid member name ${quoteInput(name)}: use 1 to 64 letters, digits and . _ -`,
    );
  }
  const hosts = [...new Set(given.map((host) => canonicalHost(host.trim())))];
  for (const host of hosts.length === 0 ? [""] : hosts) checkHost(host);
  const ca = servingCa(keystore, "peer");
  if (servingCa(keystore, "client") !== ca) {
    throw failedPrecondition(
      "clients and peers have separate CAs: issue this member's certificates with your own tools",
    );
  }
  const publicKey = await readRequestedKey(csr);
  const subject = {
    memberId: ANY_MEMBER_ID,
    memberName: name,
    restoredMs: keystore.restoredMs,
    commonName,
    hosts,
    publicKey,
    notAfterMs: toExpiry(clock, ttlSeconds),
    form,
  };
  const certificate = await signMember(ca, subject, keystore.rotation);
  return {
    certificate,
    trustedCas: formatCertificates(keystore.trusted),
    expires: notAfterMs(parseCertificates(certificate)[0]!),
  };
}

export async function signClient(
  ca: SigningCa,
  { user, csr, ttlSeconds, hosts = [] }: ClientSubject,
  {
    clock,
    trusted,
    form,
  }: {
    readonly clock: Clock;
    readonly trusted: readonly X509Certificate[];
    readonly form: PurposeForm;
  },
): Promise<IssuedClientCertificate> {
  if (user === "" || Array.from(user).length > COMMON_NAME_MAX || /\p{Cc}/u.test(user)) {
    const reason = `a certificate needs a user name of 1 to ${COMMON_NAME_MAX} characters, without control characters`;
    throw invalidArgument(reason);
  }
  const request: SigningRequest = {
    notAfterMs: toExpiry(clock, ttlSeconds),
    publicKey: await readRequestedKey(csr),
    commonName: user,
    hosts,
    usages: ["client"],
  };
  const certificate = await sign(ca, request, [formatPurpose({ kind: "client" })], form);
  return {
    certificate,
    trustedCas: formatCertificates(trusted),
    expires: notAfterMs(parseCertificates(certificate)[0]!),
  };
}

export function signInvitation(
  ca: SigningCa,
  {
    id,
    publicKey,
    expiresMs,
  }: { readonly id: string; readonly publicKey: KeyObject; readonly expiresMs: number },
  form: PurposeForm,
): Promise<string> {
  const request: SigningRequest = {
    publicKey,
    commonName: `invitation-${id}`,
    hosts: [],
    usages: ["client"],
    notAfterMs: expiresMs,
  };
  return sign(ca, request, [formatPurpose({ kind: "invitation", id })], form);
}

/** Returns the public key of a certificate signing request. Rejects with an `EtcdError`. */
export async function readRequestedKey(csr: Uint8Array): Promise<KeyObject> {
  try {
    return await readCertificateRequest(csr);
  } catch (cause) {
    throw new EtcdError(GrpcCode.InvalidArgument, toError(cause).message, { cause });
  }
}
