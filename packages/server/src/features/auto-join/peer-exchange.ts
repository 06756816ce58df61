/** Carries the requests of `protocol.ts` over the peer port. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { TLSSocket } from "node:tls";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { getCommonName } from "@kvorum/proto/go";
import { isString, isStrings } from "../../base/lib/json.ts";
import { HEADERS, PATHS as PEER_PATHS, readBody } from "../../member/peer/protocol.ts";
import { ANY_MEMBER_ID, getMemberName, getPurpose } from "../../base/lib/certificate-purpose.ts";
import { joinHostPort, parseUrlList } from "../../base/lib/member-url.ts";
import { failedPrecondition, invalidArgument } from "../../base/lib/status-errors.ts";
import { findReleaseRefusal } from "../../base/lib/version.ts";
import type { Dialer } from "../../member/peer/dialer.ts";
import { callPeer } from "../../member/peer/peer-client.ts";
import { bodyOrThrow, encodePeerError } from "../../member/peer/peer-error.ts";
import { parsePeerUrls } from "../../member/peer/peer-headers.ts";
import type { PeerExtension } from "../../member/peer/server.ts";
import { isValidFor } from "../../transport/tls/certificate-names.ts";
import type { AutoJoin } from "./auto-join.ts";
import { NO_AUTO_JOIN } from "./probe-member.ts";
import type {
  AdmitRequest,
  AutoJoinPeers,
  PeerCredential,
  ProbeRequest,
  SettingsResponse,
} from "./protocol.ts";

const PROBE_PATH = "/members/auto-join/probe";
const ADMIT_PATH = "/members/auto-join/admit";
const SETTINGS_PATH = "/members/auto-join/settings";
const PATHS = [PROBE_PATH, SETTINGS_PATH, ADMIT_PATH];
/** The margins are for the peer's own work, in addition to an election timeout for the network. */
const PROBE_MARGIN_MS = 1_000;
/** Covers a read, a probe of the applicant and two membership changes. */
const ADMIT_MARGIN_MS = 30_000;
const URLS_MAX = 16;

export function connectToPeers(dialer: Dialer, electionTimeoutMs: number): AutoJoinPeers {
  const call = async <T>(url: string, path: string, marginMs: number, value: unknown) => {
    const timeoutMs = marginMs + electionTimeoutMs;
    const body = Buffer.from(JSON.stringify(value));
    // `timeoutMs` alone applies only to an idle connection, not to a slow name lookup.
    const signal = AbortSignal.timeout(timeoutMs + electionTimeoutMs);
    const reply = await callPeer(url, { dialer, method: "POST", path, timeoutMs, body, signal });
    if (reply.status === 404 && path === SETTINGS_PATH) return undefined as T;
    if (reply.status === 404) throw new Error(NO_AUTO_JOIN);
    if (reply.status === 503) throw new Error("it is starting");
    return JSON.parse(bodyOrThrow(reply).toString()) as T;
  };
  const checkRelease = async (url: string): Promise<void> => {
    const timeoutMs = PROBE_MARGIN_MS + electionTimeoutMs;
    const reply = await callPeer(url, {
      dialer,
      method: "GET",
      path: PEER_PATHS.version,
      timeoutMs,
    });
    // A member that is starting responds with status 503, and names its release in a header.
    const release =
      reply.status === 200
        ? (JSON.parse(reply.body.toString()) as { kvorum?: string }).kvorum
        : reply.headers[HEADERS.version];
    const refusal = findReleaseRefusal(`the member at ${url}`, String(release ?? ""));
    if (refusal !== undefined) throw failedPrecondition(refusal);
  };
  return {
    checkRelease,
    probe: (url, request = {}) => call(url, PROBE_PATH, PROBE_MARGIN_MS, request),
    getSettings: (url, request) =>
      call<SettingsResponse | undefined>(url, SETTINGS_PATH, ADMIT_MARGIN_MS, request),
    admit: async (url, request) => {
      await checkRelease(url);
      return call(url, ADMIT_PATH, ADMIT_MARGIN_MS, request);
    },
  };
}

export function servePeers(autoJoin: AutoJoin): PeerExtension {
  const respond = async (request: IncomingMessage): Promise<unknown> => {
    const body = await readBody(request);
    if (request.url === PROBE_PATH) {
      return autoJoin.probe(JSON.parse(body.toString() || "{}") as ProbeRequest);
    }
    const { remoteAddress, remotePort } = request.socket;
    const address = remoteAddress
      ? joinHostPort(remoteAddress.replace(/^::ffff:(?=\d+\.)/, ""), String(remotePort))
      : "unknown";
    const sender = { address, credential: getCredential(request) };
    return request.url === SETTINGS_PATH
      ? autoJoin.getSettings(decodeAdmitRequest(body), sender)
      : autoJoin.admit(decodeAdmitRequest(body), sender);
  };
  return {
    handles: ({ method, url }) => method === "POST" && PATHS.includes(url ?? ""),
    serve: (request: IncomingMessage, response: ServerResponse) =>
      void respond(request).then(
        (result) => response.end(JSON.stringify(result)),
        (error: unknown) => response.writeHead(400).end(encodePeerError(error)),
      ),
    onEarlyStream(request) {
      for (const url of parsePeerUrls(request)) autoJoin.recordContact(url);
    },
  };
}

function getCredential({ socket }: IncomingMessage): PeerCredential | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) throw new EtcdError(GrpcCode.Unavailable, "connection closed");
  const purpose = getPurpose(certificate);
  return {
    commonName: getCommonName(certificate),
    memberName: getMemberName(certificate),
    hasMemberId: purpose?.kind === "member" && purpose.memberId !== ANY_MEMBER_ID,
    isValidFor: (host) => isValidFor(certificate, host),
  };
}

function decodeAdmitRequest(body: Buffer): AdmitRequest {
  const fields = (JSON.parse(body.toString()) ?? {}) as Record<keyof AdmitRequest, unknown>;
  const { requestId, name, token, clusterId, peerUrls, isReadReplica, capabilities } = fields;
  if (
    !(isString(requestId) && isString(name) && isString(token) && isString(clusterId)) ||
    !(isStrings(peerUrls) && peerUrls.length <= URLS_MAX) ||
    name === ""
  ) {
    throw invalidArgument("malformed request to join");
  }
  return {
    requestId,
    name,
    token,
    clusterId,
    peerUrls: parseUrlList(peerUrls.join(",")).map(({ text }) => text),
    isReadReplica: isReadReplica === true,
    capabilities: Array.isArray(capabilities) ? capabilities.filter(isString) : [],
  };
}
