/** Obtains client certificates from a signer. */
import { Certificates } from "@kvorum/proto";
import { withOffline } from "../../offline.ts";
import type { Session } from "../../session/session.ts";
import { CERTIFICATES_UNSUPPORTED } from "../shared/signers.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";

export interface SigningRequest {
  readonly user: string;
  /** In DER. */
  readonly csr: Uint8Array;
  /** 0 for the signer's default. */
  readonly ttlSeconds: number;
}

export interface Issued {
  readonly certificate: string;
  readonly trustedCas: string;
  readonly expires: number;
}

export function createKey(user: string): Promise<{ privateKey: string; csr: Uint8Array }> {
  return withOffline((offline) => offline.createClientKey(user));
}

/** `endpoint` must belong to a signer, because members do not forward the request. */
export function signAt(
  { client, call }: Session,
  endpoint: string,
  { user, csr, ttlSeconds: ttl }: SigningRequest,
): Promise<Issued> {
  const target = { endpoint, retry: "repeatable" } as const;
  return withUnsupportedMessage(
    call((options) =>
      client.call(Certificates.issue, { user, csr, ttl }, { ...options, ...target }),
    ),
    CERTIFICATES_UNSUPPORTED,
  );
}
