/**
 * Exchanges rescue reports over the peer port. Unlike all other requests, this one is also served to removed members,
 * because a rescue removes exactly the members that must hear of it.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { TLSSocket } from "node:tls";
import { getPurpose } from "../../base/lib/certificate-purpose.ts";
import {
  decodeRescueReport,
  type RescueReply,
  type RescueReport,
} from "../../store/membership/rescue.ts";
import { isOtherCluster, parseHex, type PeerIdentity } from "./identity.ts";
import { callPeer, type PeerCall } from "./peer-client.ts";
import { HEADERS, readBody, STATUS_MISMATCH, STATUS_REMOVED } from "./protocol.ts";

const PATH = "/members/rescue";

export interface RescueResponder {
  respond(report: RescueReport, isRemoved: boolean): RescueReport;
}

/** Names no recipient, because a member of the other side may have taken over the URL. Never rejects. */
export async function exchangeRescueReports(
  { dialer, timeoutMs }: Pick<PeerCall, "dialer" | "timeoutMs">,
  identity: PeerIdentity,
  url: string,
  report: RescueReport,
): Promise<RescueReply> {
  const body = Buffer.from(JSON.stringify(report));
  const call = { dialer, identity, method: "POST", path: PATH, timeoutMs } as const;
  let isMember = false;
  const onVerified = (socket: TLSSocket): void => {
    isMember = getPurpose(socket.getPeerX509Certificate())?.kind === "member";
  };
  try {
    const { status, headers, ...reply } = await callPeer(url, { ...call, body, onVerified });
    const hasClusterId = parseHex(headers[HEADERS.clusterId]) !== undefined;
    if (!hasClusterId || isOtherCluster(headers, identity)) return undefined;
    if (status === STATUS_REMOVED) return "removed";
    return status === 200 ? decodeRescueReport(reply.body.toString()) : undefined;
  } catch {
    // After a CA rotation on this side, the other side still proves who it is, but then closes the connection.
    return isMember ? "untrusted" : undefined;
  }
}

/** `rejection` is the status with which the server would reject any other request from this sender. */
export function isRescueExchange(
  { method, url }: IncomingMessage,
  rejection: number | undefined,
): boolean {
  const isAdmitted = rejection === undefined || rejection === STATUS_REMOVED;
  return isAdmitted && method === "POST" && url === PATH;
}

/** `responder` is undefined while the member is starting. Never rejects. */
export async function serveRescueExchange(
  request: IncomingMessage,
  response: ServerResponse,
  responder: RescueResponder | undefined,
  rejection: number | undefined,
): Promise<void> {
  try {
    const report = decodeRescueReport((await readBody(request)).toString());
    // The server has verified the headers, provided that they are present.
    const isIdentified =
      parseHex(request.headers[HEADERS.clusterId]) !== undefined &&
      request.headers[HEADERS.from] === report.id;
    if (!isIdentified) response.writeHead(STATUS_MISMATCH).end();
    else if (responder === undefined) response.writeHead(503).end();
    else response.end(JSON.stringify(responder.respond(report, rejection === STATUS_REMOVED)));
  } catch {
    response.writeHead(400).end();
  }
}
