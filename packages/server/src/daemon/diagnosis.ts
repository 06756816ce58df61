/** Connects a member to `kvorumctl status`: the details that it checks, and access to them without a quorum. */
import type { RequestListener } from "node:http";
import type { Socket } from "node:net";
import {
  DIAGNOSIS_PATH,
  type ListenerDetails,
  type MemberDetails,
  type PeerLink,
  STARTUP_DISK_FULL,
} from "@kvorum/proto";
import type { Config } from "../config/config.ts";
import type { TlsSettings } from "../config/tls-settings.ts";
import type { Clock } from "../base/env/env.ts";
import { SERVICE_NAME } from "../base/env/own-service.ts";
import { DiagnosisHandler } from "../api/http/diagnosis.ts";
import { isSecureUrl, type MemberUrl } from "../base/lib/member-url.ts";
import { MemberApi } from "../member/member-api.ts";
import type { Member } from "../member/member.ts";
import { findEarlyCompaction } from "../store/state/early-compaction.ts";
import { autoCompaction } from "./member-settings.ts";
import type { ResourceLimits } from "./resource-limits.ts";

export function getHealthDetails(
  { health: { unavailableReason: unavailable }, core }: Pick<Member, "health" | "core">,
  peers: readonly PeerLink[],
  { config, isRehearsal }: { readonly config: Config; readonly isRehearsal?: boolean | undefined },
  limits: Pick<ResourceLimits, "connections">,
): Pick<
  MemberDetails,
  | "peers"
  | "listeners"
  | "connections"
  | "unavailable"
  | "hasEndedBackup"
  | "earlyCompaction"
  | "service"
> {
  const { clientTls, peerTls } = config;
  const listeners = [
    ...describeListeners("client", config.flags["listen-client-urls"], clientTls),
    ...describeListeners("http", config.flags["listen-client-http-urls"], clientTls),
    ...describeListeners("metrics", config.flags["listen-metrics-urls"], clientTls),
    ...describeListeners("peer", config.flags["listen-peer-urls"], peerTls),
  ];
  const { connections } = limits;
  const { lineage, timeline, location } = core.state.backup;
  const hasEndedBackup =
    isRehearsal !== true &&
    lineage !== "" &&
    (timeline ?? location ?? config.backup.url) === undefined;
  const policy = core.state.settings.values.autoCompaction ?? autoCompaction(config);
  const earlyCompaction = findEarlyCompaction(core.state, policy, core.state.clock.wallMs());
  return {
    peers,
    listeners,
    connections,
    ...(unavailable !== undefined && { unavailable }),
    ...(hasEndedBackup && { hasEndedBackup }),
    ...(earlyCompaction && { earlyCompaction }),
    ...(SERVICE_NAME !== undefined && { service: SERVICE_NAME }),
  };
}

function describeListeners(
  kind: ListenerDetails["kind"],
  urls: readonly MemberUrl[],
  { clientCertAuth, trustedCaFile }: TlsSettings,
): ListenerDetails[] {
  const verifiesClients = clientCertAuth || trustedCaFile !== "";
  return urls.map((url) => ({
    kind,
    url: url.text,
    requiresCertificate: isSecureUrl(url) && verifiesClients,
  }));
}

export function createDiagnosisHandler(
  member: Member,
  getDetails: () => MemberDetails,
  clock: Clock,
): DiagnosisHandler {
  let isReady = false;
  member.ready.then(
    () => (isReady = true),
    () => undefined, // The daemon reports a failed start.
  );
  const handler = new DiagnosisHandler({
    member: MemberApi.internal(member),
    clock,
    checkPassword: (name, password) => member.auth.checkPasswordLocally(name, password),
    getDetails,
    isReady: () => isReady,
    getPeer: (id) => member.core.transport.peer(id),
  });
  member.peerService.diagnosisRequests.provide({ diagnose: () => handler.report(true) });
  return handler;
}

/** A starting member serves only these. So do gRPC-only ports over HTTP, because members advertise no other port. */
export const DIAGNOSIS_PATHS: readonly string[] = [DIAGNOSIS_PATH];
/** A member that has stopped serving still responds to these, so that load balancers and alerts need no timeout. */
export const MONITORING_PATHS: readonly string[] = [
  DIAGNOSIS_PATH,
  "/health",
  "/livez",
  "/readyz",
  "/metrics",
];

export function onlyPaths(paths: readonly string[], listener: RequestListener): RequestListener {
  return (request, response) => {
    if (paths.includes(request.url?.split("?", 1)[0] ?? "")) listener(request, response);
    else request.socket.destroy();
  };
}

/** Needs no credentials, because the users are in the data that cannot be opened, and a running member reports this on `/readyz`. */
export function reportFullDisk(socket: Socket): void {
  const head = [
    "HTTP/1.1 503 Service Unavailable",
    "Content-Type: application/json",
    `Content-Length: ${STARTUP_DISK_FULL.length}`,
    "Connection: close",
  ];
  // Closing a socket that has unread data would reset the connection.
  socket.resume();
  socket.write(`${head.join("\r\n")}\r\n\r\n${STARTUP_DISK_FULL}`);
  socket.destroySoon();
}

const GET_REQUEST = /^GET ([^ ?]+)[ ?]/;

/**
 * Calls `onRequest` if the connection starts with a request for one of `paths`. It consumes and sends nothing, so other
 * clients cannot tell that the member has looked. Returns a function that stops waiting.
 */
export function awaitDiagnosisRequest(
  socket: Socket,
  paths: readonly string[],
  onRequest: () => void,
): () => void {
  const stop = (): void => void socket.off("readable", onReadable);
  const onReadable = (): void => {
    const bytes = socket.read(socket.readableLength) as Buffer | null;
    if (bytes === null) return;
    stop();
    socket.unshift(bytes);
    if (paths.includes(GET_REQUEST.exec(bytes.toString("latin1", 0, 64))?.[1] ?? "")) onRequest();
  };
  socket.on("readable", onReadable);
  return stop;
}
