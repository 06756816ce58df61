/** Carries the requests of `protocol.ts` over the peer port. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { TLSSocket } from "node:tls";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { ANY_MEMBER_ID, getMemberName, getPurpose } from "../../lib/certificate-purpose.ts";
import { parseUrlList } from "../../lib/member-url.ts";
import { invalidArgument } from "../../lib/status-errors.ts";
import type { Dialer } from "../../peer/dialer.ts";
import { callPeer } from "../../peer/peer-client.ts";
import { bodyOrThrow, encodePeerError } from "../../peer/peer-error.ts";
import { parsePeerUrls } from "../../peer/peer-headers.ts";
import { readBody } from "../../peer/server-routes.ts";
import type { PeerExtension } from "../../peer/server.ts";
import { getCommonName, isValidFor } from "../../tls/certificate-names.ts";
import type { AutoJoin } from "./auto-join.ts";
import type { AdmitRequest, AutoJoinPeers, PeerCredential } from "./protocol.ts";

const PROBE_PATH = "/members/auto-join/probe";
const ADMIT_PATH = "/members/auto-join/admit";
const PROBE_TIMEOUT_MS = 2_000;
/** Covers a read, a probe of the applicant and two membership changes. */
const ADMIT_TIMEOUT_MS = 30_000;
const URLS_MAX = 16;

export function connectToPeers(dialer: Dialer): AutoJoinPeers {
  const call = async <T>(url: string, path: string, timeoutMs: number, value: unknown) => {
    const body = Buffer.from(JSON.stringify(value));
    // `timeoutMs` alone applies only to an idle connection, not to a slow name lookup.
    const signal = AbortSignal.timeout(timeoutMs + 1_000);
    const reply = await callPeer(url, { dialer, method: "POST", path, timeoutMs, body, signal });
    if (reply.status === 404) throw new Error("it runs without --auto-join");
    if (reply.status === 503) throw new Error("it is starting");
    return JSON.parse(bodyOrThrow(reply).toString()) as T;
  };
  return {
    probe: (url) => call(url, PROBE_PATH, PROBE_TIMEOUT_MS, {}),
    admit: (url, request) => call(url, ADMIT_PATH, ADMIT_TIMEOUT_MS, request),
  };
}

export function servePeers(autoJoin: AutoJoin): PeerExtension {
  const respond = async (request: IncomingMessage): Promise<unknown> => {
    const body = await readBody(request);
    if (request.url === PROBE_PATH) return autoJoin.probe();
    return autoJoin.admit(decodeAdmitRequest(body), getCredential(request));
  };
  return {
    handles: ({ method, url }) => method === "POST" && (url === PROBE_PATH || url === ADMIT_PATH),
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
  const { requestId, name, token, clusterId, peerUrls, isReadReplica } = fields;
  const isText = (value: unknown): value is string => typeof value === "string";
  if (
    !(isText(requestId) && isText(name) && isText(token) && isText(clusterId)) ||
    !(Array.isArray(peerUrls) && peerUrls.every(isText) && peerUrls.length <= URLS_MAX) ||
    name === ""
  ) {
    throw invalidArgument("malformed request to join");
  }
  const urls = parseUrlList(peerUrls.join(",")).map(({ text }) => text);
  return {
    requestId,
    name,
    token,
    clusterId,
    peerUrls: urls,
    isReadReplica: isReadReplica === true,
  };
}
