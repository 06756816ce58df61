import type { TLSSocket } from "node:tls";
import { getCommonName } from "@kvorum/proto/go";
import type { Env } from "../../base/env/env.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { TokenBucket } from "../rpc/http2/token-bucket.ts";
import type { HandshakeRejection } from "../rpc/tls.ts";
import { getSubjectAltNames } from "./certificate-names.ts";

const BURST = 10;
const LINES_PER_SECOND = 1;

/** A client that was rejected for its certificate, or for presenting none. */
export interface CertificateRejection {
  readonly address: string;
  /** The common name that the certificate claims, if the handshake got far enough to keep it. */
  readonly name: string | undefined;
  readonly reason: string;
}

/** Returns undefined for a handshake that failed for another reason, such as the protocol version. */
export function toCertificateRejection({
  socket,
  address,
  reason: error,
}: HandshakeRejection): CertificateRejection | undefined {
  // Only the errors of `checkClient` have no code.
  const code = errorCode(error);
  const isAboutCertificate =
    typeof (socket.authorizationError as unknown) === "string" ||
    code === undefined ||
    code === "ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE";
  const reason = isAboutCertificate ? failureReason(socket, error) : undefined;
  if (reason === undefined) return undefined;
  const name = getCommonName(socket.getPeerX509Certificate()) || undefined;
  return { address, name, reason };
}

/** Logs rejected clients, with a rate limit. Each line reports how many rejections were suppressed before it. */
export class RejectionLog {
  readonly #message: string;
  readonly #env: Pick<Env, "clock" | "log">;
  readonly #rateLimiter = new TokenBucket(BURST, LINES_PER_SECOND);
  #suppressed = 0;

  constructor(message: string, env: Pick<Env, "clock" | "log">) {
    this.#message = message;
    this.#env = env;
  }

  add({ socket, address, reason }: HandshakeRejection): void {
    const error = failureReason(socket, reason);
    // Port scans and load balancer health checks connect and disconnect without a handshake.
    if (error === undefined) return;
    if (!this.#rateLimiter.take(this.#env.clock.monotonicMs())) {
      this.#suppressed += 1;
      return;
    }
    const certificate = socket.getPeerX509Certificate();
    const hosts = certificate && getSubjectAltNames(certificate);
    const fields = {
      "remote-addr": address,
      "server-name": socket.servername || "",
      ...(hosts && { "ip-addresses": hosts.addresses, "dns-names": hosts.dnsNames }),
      ...(this.#suppressed > 0 && { "rejected-before": this.#suppressed }),
      error,
    };
    this.#env.log.warn(this.#message, fields);
    this.#suppressed = 0;
  }
}

const UNKNOWN_AUTHORITY = "x509: certificate signed by unknown authority";
const NO_HANDSHAKE = "tls: first record does not look like a TLS handshake";

const REASONS: Readonly<Record<string, string>> = {
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: "tls: client didn't provide a certificate",
  ERR_SSL_HTTP_REQUEST: NO_HANDSHAKE,
  ERR_SSL_WRONG_VERSION_NUMBER: NO_HANDSHAKE,
  ERR_SSL_UNSUPPORTED_PROTOCOL: "tls: client offered only unsupported versions",
  ERR_SSL_NO_SHARED_CIPHER: "tls: no cipher suite supported by both client and server",
  ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: "remote error: tls: bad certificate",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN: "remote error: tls: unknown certificate",
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "remote error: tls: unknown certificate authority",
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_AUTHORITY,
  CERT_SIGNATURE_FAILURE: UNKNOWN_AUTHORITY,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_AUTHORITY,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_AUTHORITY,
  CERT_HAS_EXPIRED: "x509: certificate has expired or is not yet valid",
  CERT_NOT_YET_VALID: "x509: certificate has expired or is not yet valid",
  // Node reports all of the causes in this message as UNSPECIFIED.
  UNSPECIFIED:
    "x509: certificate has a key that is too short, a weak signature, a forbidden name or an unknown critical extension",
  INVALID_PURPOSE: "x509: certificate specifies an incompatible key usage",
};

/**
 * Returns the reason to log for a failed handshake, in etcd's wording where possible, or undefined if the client simply
 * disconnected.
 */
export function failureReason(socket: TLSSocket, error: Error): string | undefined {
  // When Node rejects a client's certificate, it closes the connection and stores the code in this property.
  const verifyError = socket.authorizationError as unknown;
  const code = typeof verifyError === "string" ? verifyError : errorCode(error);
  if (code === "ECONNRESET") return undefined;
  if (typeof verifyError === "string") return REASONS[verifyError] ?? verifyError;
  return describeTlsError(error);
}

export function describeTlsError(error: Error): string {
  // OpenSSL's full message starts with a source location.
  const { reason = /SSL routines:\w*:([^:]+)/.exec(error.message)?.[1] } = error as {
    reason?: string;
  };
  return REASONS[errorCode(error) ?? ""] ?? reason ?? error.message;
}
