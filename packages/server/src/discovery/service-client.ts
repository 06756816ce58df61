/** The client for the discovery service. */
import { type Client, createClient, passwordToken, type TlsOptions } from "@kvorum/client";
import type { ServiceDiscovery } from "../config/discovery-settings.ts";
import type { FileSystem } from "../env/file-system.ts";
import { CertificateError } from "../tls/certificate-error.ts";
import { readContents, toCertificates } from "../tls/certificate-files.ts";

async function tlsOptions(settings: ServiceDiscovery, fs: FileSystem): Promise<TlsOptions> {
  const { certFile, keyFile, trustedCaFile, skipsVerification } = settings;
  if ((certFile === "") !== (keyFile === "")) {
    throw new CertificateError(
      `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`,
    );
  }
  const served = { certFile: "", keyFile: "", crlFile: "" };
  const files = { ...served, dialCertFile: certFile, dialKeyFile: keyFile, trustedCaFile };
  const { dialPair, ca } = toCertificates(await readContents(fs, files), files);
  return { ...dialPair, ca, insecureSkipVerify: skipsVerification };
}

/** The client connects lazily. Rejects with CertificateError if the TLS files are unusable. */
export async function openServiceClient(
  settings: ServiceDiscovery,
  fs: FileSystem,
): Promise<Client> {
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
