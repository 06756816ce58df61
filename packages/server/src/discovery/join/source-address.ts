/** Finds the local address that this host uses to reach the cluster. */
import { createConnection } from "node:net";
import { toError } from "../../lib/error-code.ts";
import { parseUrl } from "../../lib/member-url.ts";
import { StartError } from "../../member/bootstrap/bootstrap.ts";

const TIMEOUT_MS = 5_000;

/** Tries the endpoints in order. Rejects with StartError if none is reachable. */
export async function findSourceAddress(endpoints: readonly string[]): Promise<string> {
  const failures: string[] = [];
  for (const endpoint of endpoints) {
    try {
      return await localAddressTo(endpoint);
    } catch (error) {
      failures.push(`${endpoint}: ${toError(error).message}`);
    }
  }
  throw new StartError(`no member of the cluster can be reached (${failures.join("; ")})`);
}

function localAddressTo(endpoint: string): Promise<string> {
  const { hostname: host, port } = parseUrl(endpoint);
  return new Promise((resolve, reject) => {
    const socket = createConnection({ host, port: Number(port) });
    socket.setTimeout(TIMEOUT_MS, () => socket.destroy(new Error("connection timed out")));
    socket.once("error", reject);
    socket.once("connect", () => {
      resolve(socket.localAddress ?? host);
      socket.destroy();
    });
  });
}
