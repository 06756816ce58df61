/** Lets hosts that no roll coordinates find out that all of them have stopped their members. */
import { once } from "node:events";
import { connect } from "node:net";
import { canonicalHost } from "@kvorum/proto";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { FASTEST_POLL_MS, pause } from "../../../io/pause.ts";

/** An unreachable peer may still be running, so only a refused connection counts. */
async function isRefused(url: string, signal: AbortSignal): Promise<boolean> {
  const { hostname, port, protocol } = new URL(url);
  const defaultPort = protocol === "https:" ? 443 : 80;
  const host = canonicalHost(hostname);
  const socket = connect({ host, port: Number(port || defaultPort), ...TCP_OPTIONS });
  try {
    await once(socket, "connect", { signal });
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
  } finally {
    socket.destroy();
  }
}

/** Resolves to true once each of the peer URLs has refused a connection, or to false when `signal` aborts. */
export async function waitForStoppedPeers(
  urls: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const waitFor = async (url: string): Promise<boolean> => {
    // A peer stays down at least while a new process converts its data, which takes far longer than this interval.
    for (; !signal.aborted; await pause(FASTEST_POLL_MS))
      if (await isRefused(url, signal)) return true;
    return false;
  };
  return (await Promise.all(urls.map(waitFor))).every(Boolean);
}
