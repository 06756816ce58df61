/** Tests whether this host's member serves a client that has no certificate. */
import { get } from "node:https";
import { canonicalHost } from "@kvorum/proto";
import { TCP_OPTIONS, toServerName } from "@kvorum/proto/net";

type Access = "served" | "rejected" | "unknown";

/** An etcd without a quorum accepts connections and never responds. */
const SILENCE_MS = 5_000;

function probe(url: string): Promise<Access> {
  return new Promise((resolve) => {
    // The request carries no secret, and the certificate need not name the listener's address.
    const options = { rejectUnauthorized: false, agent: false, timeout: SILENCE_MS };
    const servername = toServerName(canonicalHost(new URL(url).hostname));
    const request = get(
      `${url}/version`,
      { ...options, ...TCP_OPTIONS, servername },
      (response) => {
        resolve("served");
        response.destroy();
      },
    );
    request.on("timeout", () => request.destroy());
    request.on("error", ({ message }) => {
      resolve(
        /alert (?:bad certificate|certificate required)/.test(message) ? "rejected" : "unknown",
      );
    });
  });
}

export async function filterByAccess(urls: readonly string[], wanted: Access): Promise<string[]> {
  const secure = urls.filter((url) => url.startsWith("https://") && URL.canParse(url));
  const found = await Promise.all(secure.map(probe));
  return secure.filter((_, i) => found[i] === wanted);
}
