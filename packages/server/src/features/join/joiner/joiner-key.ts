/** The key of a joining member. It never leaves this host; the cluster signs a certificate for it. */
import { type JoinRequest, withScheme } from "@kvorum/proto";
import { findLoopbackAddress } from "../../../base/env/free-ports.ts";
import { parseUrl } from "../../../base/lib/member-url.ts";
import { createCertificateRequest } from "../../../transport/tls/certificate-request.ts";
import type { JoinerUrls } from "./joiner-urls.ts";

export interface JoinerKey {
  /** In PEM. */
  readonly privateKey: string;
  readonly request: Pick<JoinRequest, "hosts" | "csr">;
}

/** Added to the certificate's hosts, for clients on the same machine. */
const LOCAL_HOSTS = ["127.0.0.1", "localhost"];

export async function createJoinerKey(
  name: string,
  { clients, peers }: JoinerUrls,
): Promise<JoinerKey> {
  const { privateKey, csr } = await createCertificateRequest(name);
  const urls = [clients, peers].flatMap(({ listen, advertise }) => [...listen, ...advertise]);
  const hosts = urls.map((url) => parseUrl(withScheme(url, "https")).hostname);
  const loopback = await findLoopbackAddress();
  const uniqueHosts = new Set([...hosts, ...LOCAL_HOSTS, loopback].filter((host) => host !== ""));
  return {
    privateKey,
    request: {
      csr,
      hosts: [...uniqueHosts],
    },
  };
}
