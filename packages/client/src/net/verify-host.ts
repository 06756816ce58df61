/**
 * TLS options and host name verification. Kept apart from the dialer so that the published types do
 * not need grpc-js.
 */
import type { PeerCertificate } from "node:tls";
import { verifyHost as verify } from "@kvorum/proto/net";

/** Certificates and keys are PEM-encoded. */
export interface TlsCertificates {
  /** The CA bundle. Default: the CAs that the host trusts. */
  readonly ca?: string | Buffer | undefined;
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
}

export interface TlsOptions extends TlsCertificates {
  /** A file to use instead of `ca`. The client follows changes of this file, `certFile` and `keyFile`. */
  readonly caFile?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /**
   * Returns the current certificates. It is called before the first connection, periodically, and on reconnects. Each
   * change replaces the connections, so it should not issue a certificate on every call. An omitted field keeps its value.
   */
  readonly getCertificates?: (() => TlsCertificates | Promise<TlsCertificates>) | undefined;
  /** The interval between reloads. Default: 1 s, or 10 s with `getCertificates`. */
  readonly reloadIntervalMs?: number | undefined;
  /** Declares that the caller has just loaded and validated `ca`, `cert` and `key`, which takes milliseconds. */
  readonly isValidated?: boolean | undefined;
  /** Skips verification of the server's certificate. */
  readonly insecureSkipVerify?: boolean | undefined;
  /** The name to verify the server's certificate against, instead of the endpoint's host. */
  readonly serverName?: string | undefined;
}

/** Like `checkServerIdentity`, but by the rules of Go: the common name and partial wildcards do not count. */
export const verifyHost: (host: string, certificate: PeerCertificate) => Error | undefined = verify;
