/**
 * Node.js tries the addresses of a name in turn, and gives up on each but the last after a fixed time. On a distant link
 * only the last one can then succeed, so it must not be an address that this host cannot reach.
 */
import type { LookupAddress } from "node:dns";
import { once } from "node:events";
import {
  getDefaultAutoSelectFamilyAttemptTimeout,
  type LookupFunction,
  type TcpNetConnectOpts,
} from "node:net";
import { callbackify } from "node:util";
import { lookUp } from "./look-up.ts";

/** Exceeds a round trip between continents, which Node's 250 ms do not. A silent address costs this much. */
const ATTEMPT_MS_MIN = 500;
const DISCARD_PORT = 9;

/** Connecting a UDP socket consults the routing table, and sends nothing. */
async function hasRoute({ address, family }: LookupAddress): Promise<boolean> {
  const { createSocket } = await import("node:dgram");
  const socket = createSocket(family === 6 ? "udp6" : "udp4");
  try {
    socket.connect(DISCARD_PORT, address);
    await once(socket, "connect");
    return true;
  } catch {
    return false;
  } finally {
    socket.close();
  }
}

async function lookUpRouted(host: string, hints: number | undefined): Promise<LookupAddress[]> {
  const found = await lookUp(host, hints);
  const isRouted = found.length > 1 ? await Promise.all(found.map(hasRoute)) : [];
  // Without any route, the attempt to connect reports the reason.
  return isRouted.includes(true) ? found.filter((_, index) => isRouted[index]) : [...found];
}

const lookup: LookupFunction = (host, { all, hints }, done) =>
  callbackify(lookUpRouted)(host, hints, (error, found) => {
    if (error || all === true) done(error, found);
    else done(null, found[0]!.address, found[0]!.family);
  });

/** For every `connect`, request and agent that is given a host name. */
export const TCP_OPTIONS: Pick<TcpNetConnectOpts, "lookup" | "autoSelectFamilyAttemptTimeout"> = {
  lookup,
  get autoSelectFamilyAttemptTimeout() {
    return Math.max(ATTEMPT_MS_MIN, getDefaultAutoSelectFamilyAttemptTimeout());
  },
};
