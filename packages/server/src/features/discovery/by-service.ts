/** Discovers the initial members of a cluster through a discovery service, which is another cluster. */
import { type Client, createClient, passwordToken, type TlsOptions } from "@kvorum/client";
import type { ServiceDiscovery } from "../../config/discovery-settings.ts";
import type { Env } from "../../base/env/env.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { toError } from "../../base/lib/error-code.ts";
import { type InitialMember, parseInitialCluster } from "../../base/lib/initial-cluster.ts";
import { DiscoveryError, type InitialCluster } from "../../member/bootstrap/bootstrap.ts";
import { computeMemberId, formatId } from "../../store/membership/member.ts";
import { CertificateError } from "../../transport/tls/certificate-error.ts";
import { readCertificates } from "../../transport/tls/certificate-files.ts";
import { FullClusterError, Registry } from "./registry.ts";

/** Rejects with DiscoveryError. */
export async function discoverByService(
  settings: ServiceDiscovery,
  localMember: InitialMember,
  env: Env,
): Promise<InitialCluster> {
  env.log.info("Bootstrapping cluster using v3 discovery.");
  const memberId = computeMemberId(localMember.peerURLs, settings.token);
  try {
    using client = await openServiceClient(settings, env.fs);
    const urls = localMember.peerURLs.map((url) => `${localMember.name}=${url}`).join(",");
    const registered = await new Registry(client, { ...settings, env }).join(
      formatId(memberId),
      urls,
    );
    const members = registered.flatMap(parseRegistration);
    const self = members.find(
      ({ peerURLs }) => computeMemberId(peerURLs, settings.token) === memberId,
    );
    if (self === undefined) throw new Error("discovery: this member's registration was modified");
    return { members, local: self };
  } catch (cause) {
    if (cause instanceof FullClusterError) reportUsedToken(settings, env);
    const reason = toError(cause).message;
    throw new DiscoveryError(`failed to join discovery cluster (${reason})`, { cause });
  }
}

export async function checkRegistration(
  settings: ServiceDiscovery,
  { peerURLs }: InitialMember,
  env: Env,
): Promise<void> {
  using client = await openServiceClient(settings, env.fs);
  const id = formatId(computeMemberId(peerURLs, settings.token));
  await new Registry(client, { ...settings, env }).check(id);
}

/** Parses each registration separately, because different members may share a name. */
function parseRegistration(urls: string): InitialMember[] {
  try {
    return parseInitialCluster(urls);
  } catch (cause) {
    throw new Error("discovery: invalid peer URL", { cause });
  }
}

function reportUsedToken({ endpoints, token }: ServiceDiscovery, { log }: Env): void {
  const fields = { "discovery-token": token, "discovery-endpoints": endpoints };
  log.warn("failed to bootstrap; discovery token was already used", fields);
  log.warn("do not reuse discovery token; generate a new one to bootstrap a cluster");
}

async function tlsOptions(settings: ServiceDiscovery, fs: FileSystem): Promise<TlsOptions> {
  const { certFile, keyFile, trustedCaFile, skipsVerification } = settings;
  if ((certFile === "") !== (keyFile === "")) {
    throw new CertificateError(
      `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`,
    );
  }
  const { serverPair, ca } = await readCertificates(fs, { certFile, keyFile, trustedCaFile });
  return { ...serverPair, ca, insecureSkipVerify: skipsVerification };
}

/** The client connects lazily. Rejects with CertificateError if the TLS files are unusable. */
async function openServiceClient(settings: ServiceDiscovery, fs: FileSystem): Promise<Client> {
  const { endpoints, dialTimeoutMs, keepaliveTimeMs, keepaliveTimeoutMs } = settings;
  const { user: name, password } = settings;
  const authenticate = (client: Client): Promise<string | undefined> =>
    passwordToken(client, { name, password }, dialTimeoutMs);
  return createClient({
    endpoints,
    dialTimeoutMs,
    keepaliveTimeMs,
    keepaliveTimeoutMs,
    tls: settings.usesTls ? await tlsOptions(settings, fs) : undefined,
    authToken: name === "" ? undefined : authenticate,
  });
}
