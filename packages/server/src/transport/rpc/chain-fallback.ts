/** Gives a client's certificate chain that OpenSSL rejects a second verification. */
import type { X509Certificate } from "node:crypto";
import type { TLSSocket } from "node:tls";
import { overrideChainError } from "@kvorum/proto/tls";

export interface ChainFallback {
  /** Must verify the whole chain, because OpenSSL reports only its last error. Must not throw. */
  readonly acceptsChain?: (presented: readonly Buffer[]) => boolean;
}

/** Call before the handshake ends. */
export function applyChainFallback(
  socket: TLSSocket,
  { acceptsChain }: ChainFallback,
  getCertificate: () => X509Certificate | undefined,
): void {
  if (acceptsChain === undefined) return;
  const decide = (presented: Buffer[], error: Error | undefined): Error | undefined =>
    error === undefined || acceptsChain(presented) ? undefined : error;
  overrideChainError(socket, decide, getCertificate);
}
