/** Emulates the cluster's DNS server and kube-proxy, from the Services and EndpointSlices in the API. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, isIPv6, type Socket } from "node:net";
import type { ControlPlane } from "./control-plane.ts";
import type { Metadata } from "./pod-spec.ts";

interface Service {
  readonly metadata: Metadata;
  readonly spec: {
    readonly clusterIP: string;
    readonly ports: readonly { readonly port: number }[];
  };
}

interface EndpointSlice {
  readonly metadata: Metadata;
  readonly endpoints:
    | readonly {
        readonly addresses: readonly [string];
        readonly hostname?: string;
        readonly conditions: { readonly ready?: boolean };
      }[]
    | null;
}

const DNS_HEADER_BYTES = 12;
const [TYPE_A, TYPE_AAAA] = [1, 28];
const [NO_ERROR, NXDOMAIN] = [0x8580, 0x8583];

function toBytes(address: string): Buffer {
  if (!isIPv6(address)) return Buffer.from(address.split(".").map(Number));
  const [head = "", tail = ""] = address
    .split("::")
    .map((part) => part.replaceAll(/([^:]+):?/g, (_, group: string) => group.padStart(4, "0")));
  return Buffer.from(head.padEnd(32 - tail.length, "0") + tail, "hex");
}

/** Responds to a query with one question (RFC 1035, section 4.1). */
function respond(query: Buffer, resolve: (name: string) => readonly string[] | undefined): Buffer {
  const labels: string[] = [];
  let offset = DNS_HEADER_BYTES;
  for (; query[offset] !== 0; offset += query[offset]! + 1) {
    labels.push(query.toString("latin1", offset + 1, offset + 1 + query[offset]!));
  }
  const type = query.readUInt16BE(offset + 1);
  const addresses = resolve(labels.join(".").toLowerCase());
  const records = (addresses ?? [])
    .filter((address) => type === (isIPv6(address) ? TYPE_AAAA : TYPE_A))
    .map(toBytes)
    .map((bytes) => Buffer.from([0xc0, 12, 0, type, 0, 1, 0, 0, 0, 5, 0, bytes.length, ...bytes]));
  const start = Buffer.from(query.subarray(0, offset + 5));
  start.writeUInt16BE(addresses === undefined ? NXDOMAIN : NO_ERROR, 2);
  start.writeUInt16BE(records.length, 6);
  start.writeUInt32BE(0, 8);
  return Buffer.concat([start, ...records]);
}

/** Connects two sockets until either closes. */
export function splice(a: Socket, b: Socket): void {
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    from.setNoDelay().pipe(to);
    from.on("error", () => to.destroy());
  }
}

export class Services {
  /** How long DNS responses, including negative ones, are cached. */
  dnsCacheMs = 5000;
  readonly #api: ControlPlane;
  readonly #domain: string;
  readonly #cache = new Map<string, { addresses: string[] | undefined; sinceMs: number }>();
  readonly #proxied = new Set<number>();
  #records = new Map<string, string[]>();
  /** The ready pods' addresses by cluster IP. */
  #backends = new Map<string, string[]>();
  #connections = 0;

  constructor(api: ControlPlane, domain: string) {
    this.#api = api;
    this.#domain = domain;
  }

  async serveDns(address: string): Promise<void> {
    const socket = createSocket(isIPv6(address) ? "udp6" : "udp4");
    socket.on("message", (query, sender) => {
      const response = respond(query, (name) => this.#resolve(name));
      socket.send(response, sender.port, sender.address, () => undefined);
    });
    await once(socket.bind(53, address), "listening");
  }

  #resolve(name: string): readonly string[] | undefined {
    const nowMs = performance.now();
    if (nowMs - (this.#cache.get(name)?.sinceMs ?? -Infinity) > this.dnsCacheMs) {
      this.#cache.set(name, { addresses: this.#records.get(name), sinceMs: nowMs });
    }
    return this.#cache.get(name)!.addresses;
  }

  /** Caches the current records, as if each had just been queried. */
  fillDnsCache(): void {
    this.#cache.clear();
    for (const name of this.#records.keys()) this.#resolve(name);
  }

  async sync(): Promise<void> {
    const services = await this.#api.list<Service>("/api/v1/services");
    const slices = await this.#api.list<EndpointSlice>("/apis/discovery.k8s.io/v1/endpointslices");
    this.#records = new Map();
    this.#backends = new Map();
    for (const { metadata, spec } of services) {
      const name = `${metadata.name}.${metadata.namespace}.svc.${this.#domain}`;
      const ready = slices
        .filter((slice) => slice.metadata.namespace === metadata.namespace)
        .filter((slice) => slice.metadata.labels?.["kubernetes.io/service-name"] === metadata.name)
        .flatMap(({ endpoints }) => endpoints ?? [])
        .filter(({ conditions }) => conditions.ready === true);
      if (spec.clusterIP === "None") {
        for (const { hostname, addresses } of ready) {
          this.#records.set(`${hostname}.${name}`, [...addresses]);
        }
        continue;
      }
      this.#records.set(name, [spec.clusterIP]);
      this.#backends.set(
        spec.clusterIP,
        ready.flatMap(({ addresses }) => addresses),
      );
      for (const { port } of spec.ports) this.#proxy(spec.clusterIP, port);
    }
  }

  /** The range of cluster IPs must be routed to this network namespace. */
  #proxy(clusterIp: string, port: number): void {
    if (this.#proxied.has(port)) return;
    this.#proxied.add(port);
    const server = createServer((client) => {
      const backends = this.#backends.get(client.localAddress!) ?? [];
      const backend = backends[this.#connections++ % backends.length];
      if (backend === undefined) client.resetAndDestroy();
      else splice(client, connect(port, backend));
    });
    server.listen(port, isIPv6(clusterIp) ? "::" : "0.0.0.0");
  }
}
