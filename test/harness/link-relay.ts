/** Emulates a slow link for TCP connections, on hosts whose kernel lacks netem. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

export interface LinkShape {
  readonly roundTripMs: number;
  /** For each direction, shared by all connections of the relay. Default: unlimited. */
  readonly bitsPerSecond?: number;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface LinkRelay {
  readonly port: number;
  /** Applies to the bytes that are read from now on. */
  reshape(shape: LinkShape): void;
  close(): Promise<void>;
}

/** How much of the link's time one connection may reserve, like a router's buffer. */
const BUFFER_MS = 20;
/** The bytes of one connection that may be in flight. This bounds memory, and exceeds what Linux allows by default. */
const WINDOW_BYTES = 16 * 1024 * 1024;

/** One direction of the link. */
class Wire {
  shape: LinkShape;
  #freeAtMs = 0;

  constructor(shape: LinkShape) {
    this.shape = shape;
  }

  /** Returns when the last of these bytes will have been put on the wire. */
  reserve(bytes: number): number {
    const durationMs = (bytes * 8_000) / (this.shape.bitsPerSecond ?? Infinity);
    this.#freeAtMs = Math.max(this.#freeAtMs, performance.now()) + durationMs;
    return this.#freeAtMs;
  }
}

/** Copies `from` to `to` in order, including the end of the stream, with backpressure. */
function forward(from: Socket, to: Socket, wire: Wire, notBeforeMs: number): void {
  const queue: { dueMs: number; chunk: Buffer | "end" | "close" }[] = [];
  let queuedBytes = 0;
  let sentAtMs = 0;
  let timer: NodeJS.Timeout | undefined;
  const pump = (): void => {
    clearTimeout(timer);
    const nowMs = performance.now();
    while (queue.length > 0 && queue[0]!.dueMs <= nowMs) {
      const { chunk } = queue.shift()!;
      if (chunk === "end") to.end();
      else if (chunk === "close") to.destroySoon();
      else {
        queuedBytes -= chunk.length;
        if (to.writable) to.write(chunk);
      }
    }
    const resumeAtMs = sentAtMs - BUFFER_MS;
    if (resumeAtMs > nowMs || queuedBytes > WINDOW_BYTES || to.writableNeedDrain) from.pause();
    else from.resume();
    const wakeAtMs = Math.min(
      queue[0]?.dueMs ?? Infinity,
      resumeAtMs > nowMs ? resumeAtMs : Infinity,
    );
    if (wakeAtMs < Infinity) timer = setTimeout(pump, Math.ceil(wakeAtMs - nowMs)).unref();
  };
  const enqueue = (chunk: Buffer | "end" | "close"): void => {
    const bytes = typeof chunk === "string" ? 0 : chunk.length;
    queuedBytes += bytes;
    sentAtMs = wire.reserve(bytes);
    queue.push({ dueMs: Math.max(sentAtMs, notBeforeMs) + wire.shape.roundTripMs / 2, chunk });
    pump();
  };
  from.on("data", enqueue);
  from.on("end", () => enqueue("end"));
  from.on("close", () => enqueue("close"));
  // The close event follows.
  from.on("error", () => undefined);
  to.on("drain", pump).on("close", () => from.resume());
}

/**
 * Listens on `listen` and forwards each connection to `target`. A connection's first bytes take one more round trip, for
 * the TCP handshake. Slow start and loss are not emulated.
 */
export async function startLinkRelay(
  target: Endpoint,
  shape: LinkShape,
  listen: Endpoint = { host: "127.0.0.1", port: 0 },
): Promise<LinkRelay> {
  const [outbound, inbound] = [new Wire(shape), new Wire(shape)];
  const sockets = new Set<Socket>();
  const options = { noDelay: true, allowHalfOpen: true };
  const server = createServer(options, (client) => {
    const upstream = connect({ ...target, ...options });
    for (const socket of [client, upstream]) {
      sockets.add(socket.once("close", () => sockets.delete(socket)));
    }
    const connectedMs = performance.now() + outbound.shape.roundTripMs;
    forward(client, upstream, outbound, connectedMs);
    // The server accepts the connection when the handshake's last packet arrives.
    forward(upstream, client, inbound, connectedMs + outbound.shape.roundTripMs / 2);
  });
  await once(server.listen({ ...listen, backlog: 4096 }), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    reshape(next) {
      outbound.shape = next;
      inbound.shape = next;
    },
    async close() {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), "close");
    },
  };
}
