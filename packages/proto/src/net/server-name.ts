import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, type ConnectionOptions, type PeerCertificate } from "node:tls";

/** RFC 6066 forbids an IP address and a final dot in the server name. Go's servers reject the dot. */
export function toServerName(host: string): string {
  const name = host.replace(/\.$/, "");
  return isIP(name) === 0 ? name : "";
}

/** Like `checkServerIdentity`, which rejects every IPv6 address in some releases of Node.js, such as 22.23. */
export function verifyHost(host: string, certificate: PeerCertificate): Error | undefined {
  const isListed =
    isIP(host) === 6 &&
    new X509Certificate(certificate.raw).checkIP(host.replace(/%.*/, "")) !== undefined;
  return isListed ? undefined : checkServerIdentity(host, certificate);
}

/** Asks for the certificate of `host`, and verifies it for that host, wherever the socket leads. */
export function tlsOptionsFor(
  host: string,
): Pick<ConnectionOptions, "servername" | "checkServerIdentity"> {
  return {
    servername: toServerName(host),
    checkServerIdentity: (_, certificate) => verifyHost(host, certificate),
  };
}
