/** Opens every outgoing TLS connection, and trusts the servers that etcdctl would. */
import tls, { type ConnectionOptions, type PeerCertificate, type TLSSocket } from "node:tls";
import { toServerName, verifyHost } from "../net/server-name.ts";
import { getTrustedCas } from "./trusted-cas.ts";
import { verifyChain } from "./verify-chain.ts";

/** Bun and Deno have no `verifyError` to override, so a chain must pass their verification too. */
export const IS_NODE: boolean = !("Bun" in globalThis || "Deno" in globalThis);

/** Without `ca`, the host's CAs are trusted. A `secureContext` does not replace `ca`. */
export interface ConnectTlsOptions extends ConnectionOptions {
  /** The name or address that the certificate must list, wherever the socket leads. Default: `host`. */
  readonly expectedHost?: string | undefined;
  /** Returns the time in Unix milliseconds. */
  readonly now?: () => number;
}

interface Link {
  readonly raw?: Buffer | undefined;
  readonly issuerCertificate?: Link | undefined;
}

function listChain(leaf: Link | undefined): Buffer[] {
  const links = new Set<Link>();
  for (let link = leaf; link?.raw && !links.has(link); link = link.issuerCertificate)
    links.add(link);
  // Deno returns a Uint8Array.
  return Array.from(links, ({ raw }) => Buffer.from(raw!));
}

/**
 * Replaces OpenSSL's verdict on the peer's chain, for which Node.js has no option. Call before the handshake ends.
 * Node.js then goes on with its other checks. If its private interface changes, OpenSSL's verdict stands.
 */
export function overrideChainError(
  socket: TLSSocket,
  decide: (presented: Buffer[], error: Error | undefined) => Error | undefined,
): void {
  socket.prependOnceListener("secure", () => {
    const { _handle: handle } = socket as { _handle?: { verifyError?: () => Error | null } };
    if (typeof handle?.verifyError !== "function") return;
    const error = decide(
      listChain(socket.getPeerX509Certificate()),
      handle.verifyError() ?? undefined,
    );
    handle.verifyError = () => error ?? null;
  });
}

function toPem(raw: Buffer): string {
  const lines = raw.toString("base64").replaceAll(/.{1,64}/g, "$&\n");
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
}

/**
 * Like `tls.connect`, which sends nothing that was written until the verification has passed. A `checkServerIdentity`
 * in the options replaces only the check of the host.
 */
export function connectTls(options: ConnectTlsOptions): TLSSocket {
  const { ca, now = Date.now, checkServerIdentity: checkIdentity = verifyHost } = options;
  const host = options.expectedHost || options.host || "localhost";
  // Without this option, NODE_TLS_REJECT_UNAUTHORIZED=0 would turn the verification off.
  const rejectUnauthorized = options.rejectUnauthorized !== false;
  let isChainChecked = !rejectUnauthorized;
  const checkChain = (presented: Buffer[]): Error | undefined => {
    isChainChecked = true;
    return verifyChain(presented, { trusted: getTrustedCas(ca), usage: "server", nowMs: now() });
  };
  /** Runs after the runtime has verified the chain, of which it may expose only a part. */
  const checkVerifiedChain = (certificate: PeerCertificate): Error | undefined => {
    const error = checkChain(listChain(certificate)) as NodeJS.ErrnoException | undefined;
    return error?.code === "UNABLE_TO_GET_ISSUER_CERT_LOCALLY" ? undefined : error;
  };
  const socket = tls.connect({
    ...options,
    // An empty list saves the time to parse the CAs that are built into Node.js.
    ca: ca ?? (IS_NODE ? [] : getTrustedCas(ca).map(toPem)),
    allowPartialTrustChain: true,
    servername: toServerName(host),
    rejectUnauthorized,
    // Node.js verifies nothing when it resumes a session.
    session: undefined,
    checkServerIdentity: (_, certificate) =>
      (isChainChecked ? undefined : checkVerifiedChain(certificate)) ??
      checkIdentity(host, certificate),
  });
  if (IS_NODE && rejectUnauthorized) overrideChainError(socket, checkChain);
  return socket;
}
