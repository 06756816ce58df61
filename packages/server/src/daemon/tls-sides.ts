/** Loads the client and peer TLS configurations, where TLS is enabled. */
import { join, resolve } from "node:path";
import { clientSideUrls, type Config } from "../config/config.ts";
import type { TlsSettings } from "../config/tls-settings.ts";
import type { Env } from "../env/env.ts";
import { isSecureUrl, type MemberUrl } from "../lib/member-url.ts";
import type { TlsSide } from "../tls/tls-side.ts";

export interface TlsSides {
  readonly clients: TlsSide | undefined;
  readonly peers: TlsSide | undefined;
}

async function open(
  settings: TlsSettings,
  urls: readonly MemberUrl[],
  { config, env }: { readonly config: Config; readonly env: Env },
): Promise<TlsSide> {
  // Loaded lazily to keep startup fast for members without TLS.
  const { TlsSide } = await import("../tls/tls-side.ts");
  const { isSelfSigned, side, selfSignedYears: validityYears } = settings;
  if (!isSelfSigned) return TlsSide.open(settings, env);
  const { ensureSelfSigned } = await import("../tls/self-signed.ts");
  const directory = join(resolve(config.dataDir), "fixtures", side);
  const hosts = [...new Set(urls.map(({ hostname }) => hostname).filter((host) => host !== ""))];
  const pair = await ensureSelfSigned({ directory, hosts, validityYears }, env);
  return TlsSide.open({ ...settings, ...pair }, env);
}

function isUsed({ isSelfSigned, certFile, dialCertFile, trustedCaFile }: TlsSettings): boolean {
  return isSelfSigned || [certFile, dialCertFile, trustedCaFile].some((file) => file !== "");
}

/** Rejects with `CertificateError`. Without TLS no files are read. */
export async function openTlsSides(config: Config, env: Env): Promise<TlsSides> {
  const { clientTls, listenPeerUrls, peerTls } = config;
  const clientUrls = clientSideUrls(config);
  const context = { config, env };
  return {
    clients: clientUrls.some(isSecureUrl) ? await open(clientTls, clientUrls, context) : undefined,
    peers: isUsed(peerTls) ? await open(peerTls, listenPeerUrls, context) : undefined,
  };
}
