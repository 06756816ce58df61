/** Probes a peer URL for a running member. */
import { errorCode } from "../../lib/error-code.ts";
import { isSecureUrl, parseUrl } from "../../lib/member-url.ts";
import { Dialer, type SecureOptions } from "../../peer/dialer.ts";
import { queryRemoteCluster } from "../../peer/remote-cluster.ts";
import type { ProbePeer } from "./require-members-stopped.ts";

const TIMEOUT_MS = 1_000;

/**
 * Skips server verification, because nothing secret is sent and a false response can only prevent a recovery.
 * Members that use TLS may require a client certificate.
 */
export function createPeerProbe(secureOptions: SecureOptions): ProbePeer {
  const dialer = new Dialer(() => ({ ...secureOptions(), rejectUnauthorized: false }));
  return async (url) => {
    try {
      return await queryRemoteCluster(dialer, url, TIMEOUT_MS);
    } catch (error) {
      return isSecureUrl(parseUrl(url)) && isAbortedByServer(error) ? "unknown" : undefined;
    }
  };
}

/** True if a server accepted and then aborted the connection, as opposed to no server listening. */
function isAbortedByServer(error: unknown): boolean {
  const code = errorCode(error) ?? "";
  return code === "ECONNRESET" || code === "EPIPE" || code.includes("ALERT");
}
