/** Tests a member's certificates in real handshakes: with itself, and with the peers that dial it. */
import { createServer } from "node:http";
import { connectTls, type ConnectTlsOptions } from "@kvorum/proto/tls";
import { withTimeout } from "../../base/env/with-timeout.ts";
import { listenAddresses } from "../listen-addresses.ts";
import { findLoopbackAddress } from "../../base/env/free-ports.ts";
import { isSecureUrl, isSocketUrl, type MemberUrl } from "../../base/lib/member-url.ts";
import { parseHex } from "../../member/peer/identity.ts";
import { HEADERS } from "../../member/peer/protocol.ts";
import { listen } from "../../transport/rpc/listener.ts";
import type { TlsListenerConfig } from "../../transport/rpc/tls.ts";
import { describeTlsError, failureReason } from "../../transport/tls/rejection-log.ts";
import type { TlsConfig } from "../../transport/tls/tls-config.ts";
import { type Finding, obstacle, ok, type StartupContext, warning } from "./context.ts";
import { labelPeer, type PeerState } from "./peer-state.ts";

/** etcd takes this long to notice that a stream has gone silent, and only then dials again. */
const REDIAL_MS = 5_000;

/** Resolves to the reason why the handshake failed, if it did. */
async function testHandshake(
  server: TlsListenerConfig,
  client: ConnectTlsOptions,
): Promise<string | undefined> {
  const host = await findLoopbackAddress();
  let serverReason: string | undefined;
  const secure: TlsListenerConfig = {
    ...server,
    onRejected: ({ socket, reason }) => (serverReason = failureReason(socket, reason)),
  };
  const address = { url: "", hostname: host, port: 0, socketPath: "", secure };
  const listener = await listen(address, (socket) => socket.end("\n"));
  const socket = connectTls({ ...client, host, port: listener.port });
  const failure = await new Promise<Error | undefined>((resolve) => {
    socket.once("data", () => resolve(undefined));
    socket.on("error", resolve);
    socket.once("close", () => resolve(new Error("the connection was closed")));
  });
  socket.destroy();
  await listener.close();
  return failure && (serverReason ?? describeTlsError(failure));
}

/** The member has no client's certificate or CA, so this tests only its own key, versions and cipher suites. */
function testClientPort({ clock, options }: TlsConfig): Promise<string | undefined> {
  const server = { ...options(), requestCert: false };
  return testHandshake({ clock, options: () => server }, { rejectUnauthorized: false });
}

/** Peers have the same CA and rules, so they reject a member that rejects itself. */
function testPeerPort(tls: TlsConfig, hosts: readonly string[]): Promise<string | undefined> {
  const { clock, options, checkClient } = tls;
  const dial = tls.dialOptions();
  return testHandshake(
    { clock, options, checkClient: checkClient && ((c) => checkClient({ ...c, host: undefined })) },
    {
      ...dial,
      checkServerIdentity: (_, certificate) =>
        hosts.map((host) => dial.checkServerIdentity?.(host, certificate)).find(Boolean),
    },
  );
}

/** `peerUrls` are those at which the others dial this member. */
export async function verifyCertificates(
  { config, tls }: StartupContext,
  { peerUrls, hasPeers }: { readonly peerUrls: readonly MemberUrl[]; readonly hasPeers: boolean },
): Promise<Finding[]> {
  const hosts = peerUrls.filter((url) => isSecureUrl(url) && !isSocketUrl(url));
  const findings: Finding[] = [];
  for (const [side, { certFile, side: name }] of [
    [tls?.clients, config.clientTls],
    [hosts.length > 0 ? tls?.peers : undefined, config.peerTls],
  ] as const) {
    if (side === undefined || certFile === "") continue;
    const isPeer = name === "peer";
    const test = () =>
      isPeer
        ? testPeerPort(
            side,
            hosts.map(({ hostname }) => hostname),
          )
        : testClientPort(side);
    const reason = side.validityError ?? (await test());
    const text = `${name} TLS fails with ${certFile}: ${reason}: reissue the certificate, or correct the TLS flags`;
    if (reason === undefined) findings.push(ok(`${name} TLS works with ${certFile}`));
    else findings.push(isPeer && !hasPeers ? warning(text) : obstacle(text));
  }
  return findings;
}

/**
 * Listens on the peer port until the running peers have dialed it, which they keep doing for a stopped member. Only this
 * shows their client certificates, and that the port is the one that they dial.
 */
export async function verifyInbound(
  { config, env, tls, timeoutMs }: StartupContext,
  peers: readonly PeerState[],
): Promise<Finding[]> {
  const expected = peers.filter(({ kind, id }) => kind === "responding" && id !== undefined);
  if (expected.length === 0) return [];
  const missing = new Map(expected.map((peer) => [peer.id, peer]));
  const done = Promise.withResolvers<void>();
  const server = createServer((request, response) => {
    missing.delete(parseHex(request.headers[HEADERS.from]));
    response.writeHead(503, { connection: "close" }).end();
    if (missing.size === 0) done.resolve();
  });
  let rejection: string | undefined;
  const secure: TlsListenerConfig | undefined = tls?.peers && {
    clock: env.clock,
    options: tls.peers.options,
    checkClient: tls.peers.checkClient,
    onRejected: ({ socket, reason }) => (rejection = failureReason(socket, reason) ?? rejection),
  };
  const options = { fs: env.fs, secure, protocols: ["http/1.1"] };
  await using cleanup = new AsyncDisposableStack();
  for (const address of listenAddresses(config.flags["listen-peer-urls"], options)) {
    const listener = await listen(address, (socket) => server.emit("connection", socket.unref()));
    cleanup.defer(() => listener.close());
  }
  await withTimeout(env.clock, REDIAL_MS + timeoutMs, done.promise, () => undefined);
  if (missing.size === 0) return [ok("the running peers connect to this member")];
  const text = `${[...missing.values()].map(labelPeer).join(", ")} cannot connect to this member`;
  const remedy =
    rejection === undefined
      ? "check --listen-peer-urls and the firewall"
      : `${rejection}: check the --peer-* TLS flags and the certificates of both members`;
  return [obstacle(`${text}: ${remedy}`)];
}
