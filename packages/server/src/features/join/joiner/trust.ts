/** Verifies that the responding cluster is the one that issued the token, before any secret is sent. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { createClient, type TlsOptions } from "@kvorum/client";
import { type GreetResponse, Invitations } from "@kvorum/proto";
import type { Config } from "../../../config/config.ts";
import type { Env } from "../../../base/env/env.ts";
import { toError } from "../../../base/lib/error-code.ts";
import type { JoinToken } from "../../../base/lib/join-token.ts";
import { StartError } from "../../../member/bootstrap/bootstrap.ts";
import { readChain, readCertificates } from "../../../transport/tls/certificate-files.ts";
import { getFingerprint } from "../../../transport/tls/fingerprint.ts";

const TIMEOUT_MS = 15_000;
const DAY_MS = 24 * 60 * 60 * 1000;

/** This host's clock is too far from the cluster's to judge a certificate or an expiry. */
export class ClockSkewError extends StartError {}

/** Returns undefined for a cluster without TLS. Rejects with StartError. */
export async function resolveTlsOptions(
  token: JoinToken,
  config: Config,
  env: Env,
): Promise<TlsOptions | undefined> {
  if (!token.endpoints.some((endpoint) => endpoint.startsWith("https:"))) return undefined;
  if (token.caFingerprint === "") return configuredTls(config, env);
  const pair = tokenKeyPair(token);
  const { authority, time } = await fetchCa(token, pair);
  // Check the clock first: a wrong clock would make every certificate look invalid, which is harder to diagnose.
  const skewMs = Math.abs(env.clock.wallMs() - time);
  if (skewMs > DAY_MS) {
    const days = Math.round(skewMs / DAY_MS);
    throw new ClockSkewError(
      `this machine's clock differs from the cluster's by ${days} days: correct it, then run the same command again`,
    );
  }
  const caCert = findPinnedCa(authority, token.caFingerprint);
  if (caCert === undefined) {
    throw new StartError(
      `the CA at ${token.endpoints.join(", ")} does not match the invitation: ` +
        "this may be a different cluster or a man-in-the-middle attack",
    );
  }
  return { ...pair, ca: Buffer.from(caCert) };
}

/**
 * Fetches the cluster's CA certificate. Tries each member in order, because with `--auto-tls` each one is its own CA.
 * The connection is not verified, since the response is public and is checked against the token. Resolves to the last
 * response if none matches the token.
 */
async function fetchCa(
  { endpoints, caFingerprint }: JoinToken,
  pair: Pick<TlsOptions, "cert" | "key">,
): Promise<GreetResponse> {
  const tls = { ...pair, insecureSkipVerify: true };
  using client = createClient({ endpoints, tls, failFast: true, commandTimeoutMs: TIMEOUT_MS });
  let response: GreetResponse | undefined;
  let cause: unknown;
  for (const endpoint of endpoints) {
    try {
      response = await client.call(Invitations.greet, {}, { retry: "repeatable", endpoint });
      if (findPinnedCa(response.authority, caFingerprint) !== undefined) break;
    } catch (error) {
      // The client reports the reason for a connection failure as the `cause` of its error.
      cause = toError(error).cause ?? error;
    }
  }
  if (response !== undefined) return response;
  throw new StartError("cannot join the cluster", { cause });
}

/** Returns only the certificate with this fingerprint. The rest of the unverified response must not be trusted. */
export function findPinnedCa(bundle: string, fingerprint: string): string | undefined {
  const cas = readChain(Buffer.from(bundle));
  return cas.find((ca) => getFingerprint(ca) === fingerprint)?.toString();
}

/** Returns the client certificate in the token, with the token's secret as its private key. */
function tokenKeyPair({ certificate, secret }: JoinToken): Pick<TlsOptions, "cert" | "key"> {
  if (certificate.length === 0) return {};
  const x509 = new X509Certificate(certificate);
  const d = Buffer.from(secret).toString("base64url");
  const jwk = { ...x509.publicKey.export({ format: "jwk" }), d };
  const key = createPrivateKey({ format: "jwk", key: jwk });
  return {
    cert: Buffer.from(x509.toString()),
    key: Buffer.from(key.export({ type: "pkcs8", format: "pem" })),
  };
}

/** Uses the certificates that the operator supplied, and presents them to the cluster as well. */
async function configuredTls({ clientTls, peerTls }: Config, { fs }: Env): Promise<TlsOptions> {
  const trustedCaFile = clientTls.trustedCaFile || peerTls.trustedCaFile;
  const { certFile, keyFile } = clientTls;
  const { serverPair, ca } = await readCertificates(fs, { certFile, keyFile, trustedCaFile });
  return { ...serverPair, ca };
}
