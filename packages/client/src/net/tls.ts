/** Host name verification for TLS. Separate from the gRPC credentials, so that its published type needs no grpc-js. */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/** PEM texts. */
export interface TlsOptions {
  /** Default: the authorities that Node trusts. */
  readonly ca?: Buffer | undefined;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
  /** Encrypts, but accepts every certificate. */
  readonly insecureSkipVerify?: boolean | undefined;
  /** Name to look for in the server's certificate instead of the endpoint's host. */
  readonly serverName?: string | undefined;
}

/** Like `checkServerIdentity`, which rejects every IPv6 address in some releases of Node.js, such as 22.23. */
export function verifyHost(host: string, certificate: PeerCertificate): Error | undefined {
  const isListed =
    isIP(host) === 6 &&
    !host.includes("%") &&
    new X509Certificate(certificate.raw).checkIP(host) !== undefined;
  return isListed ? undefined : checkServerIdentity(host, certificate);
}
