/** `kvorum gateway start`: a TCP proxy that takes the same flags as `etcd gateway start`. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { pemToUtf8 } from "@kvorum/proto/text";
import type { ServiceAddress } from "@kvorum/client";
import { quote } from "@kvorum/proto/go";
import { TCP_OPTIONS } from "@kvorum/proto/net";
import { connectTls } from "@kvorum/proto/tls";
import { supported } from "../../config/flags/definition.ts";
import type { FlagSet } from "../../config/flags/flag-set.ts";
import { parseSubcommand, type Subcommand } from "../../config/flags/subcommand.ts";
import type { Env, Log } from "../../base/env/env.ts";
import { ValueError } from "../../base/lib/value-error.ts";
import { formatAddress, TcpProxy } from "./tcp-proxy.ts";

const FLAGS = [
  supported("listen-addr", "string", "Address to listen on.", "127.0.0.1:23790"),
  supported("endpoints", "string", "Comma-separated member endpoints.", "127.0.0.1:2379"),
  supported("retry-delay", "duration", "Delay before retrying an unreachable member.", "1m0s"),
  supported("discovery-srv", "string", "DNS domain whose SRV records list the members."),
  supported("discovery-srv-name", "string", "Suffix of the SRV service name to look up."),
  supported(
    "insecure-discovery",
    "bool",
    "Accept discovered members without verifying a certificate.",
  ),
  supported("trusted-ca-file", "string", "CA file for verifying discovered members."),
];

export const COMMAND: Subcommand = { words: "gateway start", flags: FLAGS };

/** `argv` starts with "gateway". Rejects with `UsageRequested`, or if an address is invalid or unavailable. */
export async function startGateway(
  argv: readonly string[],
  { clock, log }: Env,
): Promise<TcpProxy> {
  const flags = parseSubcommand(COMMAND, argv);
  log.info("Running: ", { args: ["kvorum", ...argv] });
  const discovered = await discoverEndpoints(flags, log);
  const configured = flags.get("endpoints", "string").split(",");
  const endpoints = discovered.length > 0 ? discovered : configured.map(parseAddress);
  const retryDelayMs = flags.get("retry-delay", "duration");
  const proxy = new TcpProxy({ endpoints, retryDelayMs, clock, log });
  await proxy.listen(parseAddress(flags.get("listen-addr", "string")));
  log.info("ready to proxy client requests", { endpoints: endpoints.map(formatAddress) });
  return proxy;
}

/** Parses `host:port`, with or without a scheme. Throws ValueError. */
function parseAddress(text: string): ServiceAddress {
  const address = text.trim().replace(/^\w+:\/\//, "");
  const [, bracketed, plain = "", port = ""] = /^(?:\[(.+)\]|([^:]*)):(\d+)$/.exec(address) ?? [];
  const host = bracketed ?? plain;
  if (port === "" || Number(port) > 65_535 || (bracketed !== undefined && isIP(host) !== 6)) {
    throw new ValueError(`error parsing endpoint ${quote(text)}`);
  }
  return { host: host === "" ? "0.0.0.0" : host, port: Number(port) };
}

const HANDSHAKE_TIMEOUT_MS = 5_000;

/**
 * Discovers client endpoints from a domain's SRV records, ignoring their priorities and weights. Returns an
 * empty list if there are none.
 */
async function discoverEndpoints(flags: FlagSet, log: Log): Promise<ServiceAddress[]> {
  const domain = flags.get("discovery-srv", "string");
  if (domain === "") return [];
  const { lookUpService } = await import("@kvorum/client");
  const serviceName = flags.get("discovery-srv-name", "string");
  const suffix = serviceName === "" ? "" : `-${serviceName}`;
  const isInsecure = flags.get("insecure-discovery", "bool");
  const services = ["etcd-client-ssl", ...(isInsecure ? ["etcd-client"] : [])];
  const found: ServiceAddress[] = [];
  for (const service of services) {
    try {
      found.push(...(await lookUpService(`${service}${suffix}`, domain)));
    } catch (error) {
      log.warn("no endpoints in DNS", { service, error });
    }
  }
  if (isInsecure) return found;
  const caFile = flags.get("trusted-ca-file", "string");
  const ca = caFile === "" ? undefined : pemToUtf8(readFileSync(caFile));
  const isVerified = await Promise.all(found.map((endpoint) => verifyEndpoint(endpoint, ca, log)));
  return found.filter((_endpoint, index) => isVerified[index]);
}

async function verifyEndpoint(
  endpoint: ServiceAddress,
  ca: Buffer | undefined,
  log: Log,
): Promise<boolean> {
  const socket = connectTls({ ...endpoint, ...TCP_OPTIONS, ca });
  socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () =>
    socket.destroy(new Error("TLS handshake timed out")),
  );
  try {
    await once(socket, "secureConnect");
    return true;
  } catch (error) {
    log.warn("rejected an endpoint discovered through DNS", { ...endpoint, error });
    return false;
  } finally {
    socket.destroy();
  }
}
