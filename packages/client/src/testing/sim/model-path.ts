/** Models the proxies between a client and the members. The statuses are those that grpc-js reports for each proxy's responses. */
import { type EtcdStatus, GrpcCode } from "@kvorum/proto";
import type { ModelCluster, ModelMember, Reply, Request } from "./model-cluster.ts";

const http = (status: number, code: GrpcCode = GrpcCode.Unavailable): EtcdStatus => ({
  code,
  message: `Received HTTP status code ${status}`,
});
export const REFUSED_STREAM: EtcdStatus = {
  code: GrpcCode.Unavailable,
  message: "Stream refused by server",
};
const ENVOY_RESET = {
  code: GrpcCode.Unavailable,
  message: "upstream connect error or disconnect/reset before headers",
};

/** The statuses with which a proxy declines a request that it has not forwarded. */
export const DECLINES: readonly EtcdStatus[] = [
  http(404, GrpcCode.Unimplemented),
  http(429),
  REFUSED_STREAM,
];

/** The statuses with which a proxy may also replace a member's response. */
export const REPLACEMENTS: readonly EtcdStatus[] = [
  http(500, GrpcCode.Unknown),
  http(502),
  http(503),
  http(504),
  REFUSED_STREAM,
  { code: GrpcCode.Internal, message: "Received RST_STREAM with code 0" },
  { code: GrpcCode.Canceled, message: "Call cancelled" },
  { code: GrpcCode.ResourceExhausted, message: "Bandwidth exhausted or memory limit exceeded" },
  { code: GrpcCode.PermissionDenied, message: "Protocol not secure enough" },
  { code: GrpcCode.DeadlineExceeded, message: "upstream request timeout" },
  { code: GrpcCode.Unknown, message: "" },
  { code: GrpcCode.Internal, message: "upstream failure" },
];

export interface ProxyTraits {
  /** The status of a request whose member has died. */
  readonly onBroken: EtcdStatus;
  /** True if it sends such a request to another member instead. */
  readonly retries?: boolean;
  /** It forwards no `kvorum-` metadata, has no health service, and lists the members by itself. */
  readonly isGrpcProxy?: boolean;
}

export const PROXIES: Readonly<Record<string, ProxyTraits>> = {
  HAProxy: { onBroken: REFUSED_STREAM },
  "HAProxy with retry-on": { onBroken: http(503), retries: true },
  nginx: { onBroken: http(502) },
  "nginx with non_idempotent": { onBroken: http(502), retries: true },
  Envoy: { onBroken: ENVOY_RESET },
  "Envoy with a retry policy": { onBroken: ENVOY_RESET, retries: true },
  "grpc-proxy": {
    onBroken: { code: GrpcCode.Unavailable, message: "error reading from server: EOF" },
    isGrpcProxy: true,
  },
};

/** For a while, the proxy responds to some requests by itself. */
export interface Glitch {
  readonly status: EtcdStatus;
  readonly forwards: boolean;
  readonly probability: number;
}

/** One endpoint. Without a proxy, each connection leads to the next member, as behind a TCP balancer. */
export class ModelPath {
  readonly name: string;
  readonly proxy: ProxyTraits | undefined;
  /** Called when the proxy sends GOAWAY. */
  readonly onGoAway: Set<() => void> = new Set();
  /** The puts that a proxy has sent twice, or whose stream it has refused after forwarding it. */
  readonly repeats: string[] = [];
  glitch: Glitch | undefined;
  /** The number of calls that one connection may have in flight. */
  streamsMax: number = Infinity;
  readonly #cluster: ModelCluster;
  readonly #members: readonly ModelMember[];
  #next = 0;

  constructor(
    name: string,
    cluster: ModelCluster,
    members: readonly ModelMember[],
    proxy?: ProxyTraits,
  ) {
    this.name = name;
    this.proxy = proxy;
    this.#cluster = cluster;
    this.#members = members;
  }

  get balancesRequests(): boolean {
    return this.proxy !== undefined && this.#members.length > 1;
  }

  /** Every balancer skips a member that refuses the connection. None has health checks. */
  nextMember(): ModelMember | undefined {
    for (const _ of this.#members) {
      const member = this.#members[this.#next++ % this.#members.length]!;
      if (member.state !== "dead") return member;
    }
    return undefined;
  }

  /** Takes a request at the proxy. */
  receive(request: Request, respond: (reply: Reply) => void): void {
    const { time } = this.#cluster;
    const glitch = this.glitch && time.chance(this.glitch.probability) ? this.glitch : undefined;
    if (glitch?.forwards === false) return respond({ status: glitch.status });
    if (this.proxy?.isGrpcProxy === true) {
      const status = { code: GrpcCode.Unimplemented, message: "unknown service" };
      if (request.method === "Check") return respond({ status });
      if (request.method === "MemberList") return respond({});
      request = { ...request, id: undefined, isQuery: false, canFailOver: false };
    }
    this.#forward(request, (reply) => {
      const sent = glitch === undefined ? reply : { status: glitch.status };
      if (sent.status === REFUSED_STREAM) this.repeats.push(request.key);
      respond(sent);
    });
  }

  #forward(request: Request, respond: (reply: Reply) => void): void {
    const { onBroken, retries = false } = this.proxy!;
    const member = this.nextMember();
    if (member === undefined) return respond({ status: http(503) });
    member.receive(request, (reply) => {
      if (reply !== "broken") return respond(reply);
      if (!retries) return respond({ status: onBroken });
      this.repeats.push(request.key);
      this.#cluster.time.after(1, () => this.#forward(request, respond));
    });
  }
}
