/**
 * Chooses the URLs of a joining member: those that the operator specified, or else etcd's default ports on
 * the address that this host uses to reach the cluster.
 */
import { isIP } from "node:net";
import { withScheme } from "@kvorum/proto";
import type { Config } from "../../config/config.ts";
import { freePorts, isFree } from "../../env/free-ports.ts";
import { isSocketUrl, type MemberUrl, parseUrl } from "../../lib/member-url.ts";
import { StartError } from "../../member/founding/founding.ts";

const CLIENT_PORT = 2379;
const PEER_PORT = 2380;
const LOOPBACK = "127.0.0.1";
const EVERYWHERE: ReadonlySet<string> = new Set(["", "0.0.0.0", "::"]);

/** A defaulted URL has no scheme yet, because the cluster determines whether TLS is used. */
export interface OwnUrls {
  readonly listen: readonly string[];
  readonly advertise: readonly string[];
}

export interface OwnSides {
  readonly clients: OwnUrls;
  readonly peers: OwnUrls;
}

/** `address` is the local address used to reach the cluster. Rejects with StartError if a port is in use. */
export async function chooseUrls(
  config: Config,
  given: ReadonlyMap<string, string>,
  address: string,
): Promise<OwnSides> {
  const isLocal = address === "::1" || address.startsWith("127.");
  const [clientPort = 0, peerPort = 0] = isLocal
    ? await portsOfLoopback(address)
    : [CLIENT_PORT, PEER_PORT];
  const client = at(address, clientPort);
  const clients = complete(
    given.has("listen-client-urls") ? config.listenClientUrls : undefined,
    given.has("advertise-client-urls") ? config.advertiseClientUrls : undefined,
    { listen: isLocal ? [client] : [client, at(LOOPBACK, clientPort)], advertise: [client] },
  );
  const peer = at(address, peerPort);
  const peers = complete(
    given.has("listen-peer-urls") ? config.listenPeerUrls : undefined,
    given.has("initial-advertise-peer-urls") ? config.advertisePeerUrls : undefined,
    { listen: [peer], advertise: [peer] },
  );
  for (const url of clients.listen) await refuseUsed(url, "--listen-client-urls");
  for (const url of peers.listen) await refuseUsed(url, "--listen-peer-urls");
  return { clients, peers };
}

function at(address: string, port: number): string {
  return isIP(address) === 6 ? `[${address}]:${port}` : `${address}:${port}`;
}

/** Several members on one host are a test setup, so any free ports will do if the defaults are in use. */
async function portsOfLoopback(address: string): Promise<readonly number[]> {
  const usual = [CLIENT_PORT, PEER_PORT];
  const free = await Promise.all(usual.map((port) => isFree(port, address)));
  return free.includes(false) ? freePorts(2) : usual;
}

function complete(
  listen: readonly MemberUrl[] | undefined,
  advertise: readonly MemberUrl[] | undefined,
  usual: OwnUrls,
): OwnUrls {
  const texts = (urls: readonly MemberUrl[]): string[] => urls.map(({ text }) => text);
  if (listen !== undefined) {
    const reached = listen.map(({ port }) => usual.advertise[0]!.replace(/[0-9]+$/, port));
    const isEverywhere = listen.some(({ hostname }) => EVERYWHERE.has(hostname));
    const derived = isEverywhere ? reached : texts(listen);
    return {
      listen: texts(listen),
      advertise: advertise === undefined ? derived : texts(advertise),
    };
  }
  if (advertise === undefined) return usual;
  return { listen: advertise.map(listenerOf), advertise: texts(advertise) };
}

/** A listener needs an IP address, and an advertised host name may resolve to a router. */
function listenerOf(url: MemberUrl): string {
  if (isSocketUrl(url) || isIP(url.hostname) !== 0) return url.text;
  return `${url.scheme}://0.0.0.0:${url.port}`;
}

/** Checked before the join request is sent. Otherwise the cluster would wait for a member that cannot start. */
async function refuseUsed(text: string, flag: string): Promise<void> {
  const url = parseUrl(withScheme(text, "http"));
  if (isSocketUrl(url) || (await isFree(Number(url.port), url.hostname || "0.0.0.0"))) return;
  throw new StartError(`cannot listen on ${text}: specify another address with ${flag}`);
}
