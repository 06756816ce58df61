/** Issues the three kinds of certificates: for members, users and invitations. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { Clock } from "../env/env.ts";
import { formatPurpose } from "../lib/certificate-purpose.ts";
import { toError } from "../lib/error-code.ts";
import { failedPrecondition } from "../lib/status-errors.ts";
import { readCertificateRequest } from "../tls/certificate-request.ts";
import { isIssuedBy } from "../tls/revocation.ts";
import type { SigningCa } from "../tls/signing-ca.ts";
import { formatCertificates, notAfterMs, parseCertificates } from "./certificates.ts";
import type { Keystore } from "./keystore.ts";
import { type Side, sideFlag } from "./managed-files.ts";

const CLIENT_TTL_SECONDS: number = 365 * 24 * 60 * 60;
/** RFC 5280's limit for a common name, in characters. */
const COMMON_NAME_MAX = 64;

export interface MemberSubject {
  readonly memberId: bigint;
  readonly commonName: string;
  readonly hosts: readonly string[];
  readonly publicKey: KeyObject;
  /** Undefined for a certificate that expires with the CA. */
  readonly notAfterMs: number | undefined;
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

/** Returns the certificate followed by its intermediates, in PEM. */
export async function signMember(
  ca: SigningCa,
  { memberId, notAfterMs, ...subject }: MemberSubject,
  rotation?: Keystore["rotation"],
): Promise<string> {
  const certificate = await ca.sign({
    ...subject,
    ...(notAfterMs !== undefined && { notAfterMs }),
    uris: [formatPurpose({ kind: "member", memberId })],
    usages: ["server", "client"],
  });
  return certificate + intermediates(ca.certificate, rotation);
}

export async function signClient(
  ca: SigningCa,
  { user, csr, ttlSeconds, hosts = [] }: ClientSubject,
  { clock, trusted }: { readonly clock: Clock; readonly trusted: readonly X509Certificate[] },
): Promise<IssuedClientCertificate> {
  if (user === "" || Array.from(user).length > COMMON_NAME_MAX || /\p{Cc}/u.test(user)) {
    const reason = `a certificate needs a user name of 1 to ${COMMON_NAME_MAX} characters, without control characters`;
    throw new EtcdError(GrpcCode.InvalidArgument, reason);
  }
  if (ttlSeconds < 0) throw new EtcdError(GrpcCode.InvalidArgument, "the TTL must not be negative");
  const certificate = await ca.sign({
    publicKey: await readRequestedKey(csr),
    commonName: user,
    hosts,
    uris: [formatPurpose({ kind: "client" })],
    usages: ["client"],
    notAfterMs: clock.wallMs() + (ttlSeconds || CLIENT_TTL_SECONDS) * 1000,
  });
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
): Promise<string> {
  return ca.sign({
    publicKey,
    commonName: `invitation-${id}`,
    hosts: [],
    uris: [formatPurpose({ kind: "invitation", id })],
    usages: ["client"],
    notAfterMs: expiresMs,
  });
}

/** Returns the public key of a certificate signing request. Rejects with an `EtcdError`. */
export async function readRequestedKey(csr: Uint8Array): Promise<KeyObject> {
  try {
    return await readCertificateRequest(csr);
  } catch (cause) {
    throw new EtcdError(GrpcCode.InvalidArgument, toError(cause).message, { cause });
  }
}
