/**
 * Serves the requests that etcd members make on the peer port. No response has status 403 or 410, on which etcd shuts
 * down as removed: this member may be a rescued copy that has removed a healthy cluster.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import {
  EtcdError,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  ResponseHeader,
} from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import { toError } from "../../base/lib/error-code.ts";
import { KVORUM_VERSION } from "../../base/lib/version.ts";
import type { PeerHandler } from "../../member/interfaces.ts";
import type { Identity } from "../../member/member-options.ts";
import { encodeMember } from "../../store/membership/member-codec.ts";
import { formatId } from "../../store/membership/member.ts";
import { parseHex } from "../../member/peer/identity.ts";
import { parsePeerUrls } from "../../member/peer/peer-headers.ts";
import { HEADERS, PATHS, readBody, STATUS_MISMATCH } from "../../member/peer/protocol.ts";
import { readSnapshotUpload } from "../../member/peer/server-routes.ts";
import type { PeerExtension } from "../../member/peer/server.ts";
import type { Message } from "../../consensus/raft/messages.ts";
import { getConnectionUsage } from "../../transport/rpc/connection-usage.ts";
import type { EtcdPeer } from "./etcd-peer.ts";
import {
  ETCD_PATHS,
  FRAME_HEADER,
  MESSAGE_BYTES_MAX,
  parseEtcdVersion,
} from "./etcd-protocol/http.ts";
import { PEER_ERRORS } from "./etcd-protocol/peer-requests.ts";
import { decodeEtcdMessage, encodeFields, Fields } from "./etcd-protocol/raftpb.ts";
import type { MixedTransport } from "./mixed-transport.ts";

export interface EtcdRoutesOptions {
  readonly identity: Identity;
  readonly host: PeerHandler;
  readonly transport: MixedTransport;
  readonly clock: Clock;
  readonly isMigrating: () => boolean;

  readonly localVersion: () => string;
  readonly clusterVersion: () => string;

  readonly receiveSnapshot: (message: Message, chunks: AsyncIterable<Uint8Array>) => Promise<void>;
}

/** Resolves to the body, or to undefined for an empty response. A string is JSON. */
type Handler = (request: IncomingMessage) => string | Promise<string | Uint8Array | undefined>;

class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export class EtcdRoutes implements PeerExtension {
  readonly #options: EtcdRoutesOptions;
  readonly #handlers: ReadonlyMap<string, Handler>;

  constructor(options: EtcdRoutesOptions) {
    const { host, clock } = options;
    this.#options = options;
    this.#handlers = new Map<string, Handler>([
      [`GET ${PATHS.members}`, () => this.#members()],
      [`GET ${PATHS.version}`, () => this.#version()],
      [`GET ${ETCD_PATHS.downgrade}`, () => "false"],
      [
        `GET ${ETCD_PATHS.probing}`,
        () => JSON.stringify({ OK: true, Now: formatTimestamp(clock.wallMs()) }),
      ],
      [`GET ${PATHS.hashKV}`, refuseHash],
      [`POST ${ETCD_PATHS.pipeline}`, (request) => this.#receiveMessage(request)],
      [`POST ${PATHS.snapshot}`, (request) => this.#receiveSnapshot(request)],
      [`POST ${PATHS.promote}`, (request) => this.#promote(request)],
      [`POST ${PATHS.leases}`, (request) => renewLease(host, request)],
      [`POST ${PATHS.leasesInternal}`, (request) => readTimeToLive(host, request)],
    ]);
  }

  isStream({ url = "" }: IncomingMessage): boolean {
    return url.startsWith(ETCD_PATHS.messages) || url.startsWith(ETCD_PATHS.appends);
  }

  handles(request: IncomingMessage): boolean {
    const { headers } = request;
    // Kvorum's own requests name their sender. etcd does that only together with its version.
    const isFromKvorum = HEADERS.from in headers && parseEtcdVersion(headers) === undefined;
    if (isFromKvorum || !this.#options.isMigrating()) return false;
    return this.isStream(request) || this.#findHandler(request) !== undefined;
  }

  serve(request: IncomingMessage, response: ServerResponse): void {
    const { identity, localVersion } = this.#options;
    response.setHeader(HEADERS.clusterId, formatId(identity.clusterId));
    response.setHeader(HEADERS.etcdVersion, localVersion());
    this.#respond(request, response).catch((error: unknown) => {
      const known = PEER_ERRORS.find(([status]) => error instanceof EtcdError && error.is(status));
      const status = error instanceof Refusal ? error.status : (known?.[1] ?? 500);
      // Node.js does not discard the rest of a body that was partly read, so etcd's next request on this connection would hang.
      if (request.readableDidRead && !request.complete) response.setHeader("connection", "close");
      response.writeHead(status).end(`${known?.[2] ?? toError(error).message}\n`);
    });
  }

  #findHandler({ method, url = "" }: IncomingMessage): Handler | undefined {
    return this.#handlers.get(`${method} ${url.startsWith(PATHS.promote) ? PATHS.promote : url}`);
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const clusterId = parseHex(request.headers[HEADERS.clusterId]);
    if (clusterId !== undefined && clusterId !== this.#options.identity.clusterId) {
      throw new Refusal(STATUS_MISMATCH, "cluster ID mismatch");
    }
    if (this.isStream(request)) return this.#attach(request, response);
    const body = await this.#findHandler(request)!(request);
    const type = typeof body === "string" ? "application/json" : "application/protobuf";
    if (body === undefined) response.writeHead(204).end();
    else response.writeHead(200, { "content-type": type }).end(body);
  }

  #admit(request: IncomingMessage): EtcdPeer {
    const { headers } = request;
    const [from, version] = [parseHex(headers[HEADERS.from]), parseEtcdVersion(headers)];
    if (!(HEADERS.clusterId in headers)) throw new Refusal(STATUS_MISMATCH, "cluster ID mismatch");
    const peer =
      from && version && this.#options.transport.admit(from, parsePeerUrls(request), version);
    if (!peer) throw new Refusal(404, "error sender not found");
    if (peer.problem !== undefined) throw new Refusal(503, peer.problem);
    return peer;
  }

  #attach(request: IncomingMessage, response: ServerResponse): void {
    if (parseHex(request.headers[HEADERS.to]) !== this.#options.identity.memberId) {
      throw new Refusal(STATUS_MISMATCH, "to field mismatch");
    }
    const peer = this.#admit(request);
    getConnectionUsage(request.socket).isEssential = true;
    peer.attach(request.url!.startsWith(ETCD_PATHS.messages) ? "messages" : "appends", response);
  }

  #members(): string {
    return `[${this.#options.host.members().map(encodeMember).join(",")}]\n`;
  }

  /** An etcd leader raises the cluster version to the lowest one that the members report. */
  #version(): string {
    const version = this.#options.clusterVersion();
    return JSON.stringify({ etcdserver: version, etcdcluster: version, kvorum: KVORUM_VERSION });
  }

  async #promote({ url = "" }: IncomingMessage): Promise<string> {
    const id = url.slice(PATHS.promote.length);
    if (!/^\d{1,20}$/.test(id)) throw new Refusal(404, "member not found");
    await this.#options.host.promoteMember(BigInt(id));
    return this.#members();
  }

  async #receiveMessage(request: IncomingMessage): Promise<undefined> {
    const peer = this.#admit(request);
    peer.receive([decodeEtcdMessage(await readBody(request, MESSAGE_BYTES_MAX))]);
  }

  async #receiveSnapshot(request: IncomingMessage): Promise<undefined> {
    const peer = this.#admit(request);
    const { frame, chunks } = await readSnapshotUpload(request, FRAME_HEADER);
    const message = decodeEtcdMessage(frame);
    if (message.from !== peer.id || message.to !== this.#options.identity.memberId) {
      throw new Refusal(STATUS_MISMATCH, "to field mismatch");
    }
    // The connection is idle while the database is converted.
    request.once("end", () => request.socket.setTimeout(0));
    await this.#options.receiveSnapshot(message, chunks);
  }
}

/**
 * etcd answers a different hash with a CORRUPT alarm, or by refusing to start, although this member may be the one that is
 * wrong. It skips a member that gives none.
 */
function refuseHash(): never {
  throw new Refusal(503, "a Kvorum member compares hashes itself");
}

async function renewLease(host: PeerHandler, request: IncomingMessage): Promise<Uint8Array> {
  const { ID } = LeaseKeepAliveRequest.decode(await readBody(request));
  const TTL = await host.leaseRenew(ID);
  return LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID, TTL }));
}

async function readTimeToLive(host: PeerHandler, request: IncomingMessage): Promise<Uint8Array> {
  const message = LeaseTimeToLiveRequest.decode(new Fields(await readBody(request)).bytes(1));
  const response = await host.leaseTimeToLive(message);
  // etcd's client handler writes to the header.
  const header = response.header ?? ResponseHeader.create();
  return encodeFields([[1, LeaseTimeToLiveResponse.encode({ ...response, header })]]);
}
