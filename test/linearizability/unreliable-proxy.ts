/**
 * A gRPC proxy for unary calls that loses responses, holds requests, and sends copies of earlier writes. It sees every
 * attempt, so it also checks that those of one write get the same response, and that none crosses a restore.
 */
import { once } from "node:events";
import {
  type ClientHttp2Session,
  connect,
  createServer,
  type Http2Server,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import {
  CLUSTER_ID_METADATA,
  type EtcdStatus,
  GrpcCode,
  KV,
  RESEND_CLUSTER_ID,
  WRITE_ID_EXPIRED,
  WRITE_ID_METADATA,
} from "@kvorum/proto";
import type { Prng } from "../../packages/server/src/base/lib/testing/prng.ts";

interface Message {
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly trailers?: IncomingHttpHeaders | undefined;
}

interface Write {
  readonly id: string;
  /** The first attempt. */
  readonly request: Message;
  response?: string;
  /** Only such a write is copied. A client that was told that its sole attempt had no effect continues with a new ID. */
  mayBeApplied?: boolean;
  isBeforeRestore?: boolean;
}

const WRITES = [KV.put, KV.deleteRange, KV.txn];
const PREFIX_BYTES = 5;
const UNAVAILABLE = { code: GrpcCode.Unavailable, message: "the proxy has lost its member" };
/** A late copy is one of this many latest writes. */
const COPY_AGES = [4, 40, Infinity];

export class UnreliableProxy {
  readonly violations: string[] = [];
  /** The number of times that each case has occurred. */
  readonly counts: Record<string, number> = {};
  readonly #prng: Prng;
  readonly #ports: readonly number[];
  readonly #servers: Http2Server[] = [];
  readonly #sessions = new Set<Http2Session>();
  readonly #upstreams = new Map<number, ClientHttp2Session>();
  readonly #writes = new Map<string, Write>();

  /** Takes the members' client ports. */
  constructor(ports: readonly number[], prng: Prng) {
    this.#ports = ports;
    this.#prng = prng;
  }

  /** Resolves to two lists of endpoints. In the second, every other one drops Kvorum's metadata, as etcd's proxy does. */
  listen(): Promise<string[][]> {
    const listenToAll = (isMixed: boolean): Promise<string[]> =>
      Promise.all(
        this.#ports.map((port, number) => this.#listen(port, isMixed && number % 2 === 1)),
      );
    return Promise.all([false, true].map(listenToAll));
  }

  async #listen(port: number, dropsMetadata: boolean): Promise<string> {
    const server = createServer().on("session", (session) => this.#sessions.add(session));
    server.on("stream", (stream: ServerHttp2Stream, all) => {
      const headers = dropsMetadata ? omit(all, "kvorum-") : all;
      stream.on("error", () => undefined);
      buffer(stream)
        .then((body) => this.#handle(port, { headers, body }))
        .then((response) => response && respond(stream, response))
        // The client has canceled the call.
        .catch(() => stream.destroy());
    });
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Sends a copy of each write, and counts their results under `label`. All members must be responsive. */
  async sendCopies(label: string, writes: readonly Write[]): Promise<void> {
    await Promise.all(writes.map((write) => this.#sendCopy(label, write)));
  }

  listLatest(count: number): Write[] {
    return [...this.#writes.values()].filter(({ mayBeApplied }) => mayBeApplied).slice(-count);
  }

  /** Runs a restore. No write that precedes it may succeed after it. */
  async restore(run: () => Promise<unknown>): Promise<void> {
    const earlier = [...this.#writes.values()];
    await run();
    for (const write of earlier) write.isBeforeRestore = true;
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const session of this.#sessions) session.destroy();
  }

  /** Resolves to undefined if the client gets no response. */
  async #handle(port: number, request: Message): Promise<Message | undefined> {
    const prng = this.#prng;
    const { headers } = request;
    if (!WRITES.some(({ path }) => path === headers[":path"])) return this.#forward(port, request);
    const write = this.#track(request);
    const isResend = headers[CLUSTER_ID_METADATA] === RESEND_CLUSTER_ID;
    this.#count(
      write === undefined ? "write without an ID" : isResend ? "resend" : "first attempt",
    );
    const recent = this.listLatest(COPY_AGES[prng.nextInt(COPY_AGES.length)]!);
    if (recent.length > 0 && prng.chance(0.5))
      void this.#sendCopy("late copy", recent[prng.nextInt(recent.length)]!);
    // Only a late copy delivers this attempt.
    if (write !== undefined && prng.chance(0.03)) {
      write.mayBeApplied = true;
      return this.#count("held attempt");
    }
    // A real eviction would rarely fall between two attempts of a client.
    if (isResend && prng.chance(0.1)) return toMessage(WRITE_ID_EXPIRED);
    // A member that does not receive the ID acts as one that was rolled back.
    const sent = prng.chance(0.03)
      ? { ...request, headers: omit(headers, WRITE_ID_METADATA) }
      : request;
    const response = await this.#forward(port, sent, write);
    const isLost = prng.chance(write === undefined ? 0.05 : 0.15);
    if (write !== undefined) write.mayBeApplied ||= isLost || write.response !== undefined;
    return isLost ? toMessage(UNAVAILABLE) : response;
  }

  #track(request: Message): Write | undefined {
    const id = String(request.headers[WRITE_ID_METADATA]);
    if (id.includes(".") && !this.#writes.has(id)) this.#writes.set(id, { id, request });
    return this.#writes.get(id);
  }

  async #sendCopy(label: string, write: Write): Promise<void> {
    const port = this.#ports[this.#prng.nextInt(this.#ports.length)]!;
    const request = { ...write.request, headers: omit(write.request.headers, "grpc-timeout") };
    const { headers, trailers = headers } = await this.#forward(port, request, write);
    const reason = /expired|mismatch/.exec(String(trailers["grpc-message"]))?.[0] ?? "failed";
    this.#count(`${label}: ${trailers["grpc-status"] === "0" ? "ok" : reason}`);
  }

  async #forward(port: number, request: Message, write?: Write): Promise<Message> {
    const isAfterRestore = write?.isBeforeRestore === true;
    const response = await this.#call(port, request).catch(() => toMessage(UNAVAILABLE));
    if (write === undefined || response.trailers?.["grpc-status"] !== "0") return response;
    const text = formatResponse(request, response);
    write.response ??= text;
    if (isAfterRestore) this.violations.push(`${write.id} crosses a restore`);
    if (text !== write.response)
      this.violations.push(`${write.id} has the responses ${write.response} and ${text}`);
    return response;
  }

  async #call(port: number, request: Message): Promise<Message> {
    let session = this.#upstreams.get(port);
    if (session === undefined || session.closed || session.destroyed) {
      session = connect(`http://127.0.0.1:${port}`).on("error", () => undefined);
      session.unref();
      this.#upstreams.set(port, session);
      this.#sessions.add(session);
    }
    const stream = session.request(request.headers);
    const blocks: IncomingHttpHeaders[] = [];
    for (const event of ["response", "trailers"])
      stream.on(event, (block: IncomingHttpHeaders) => blocks.push(block));
    const body = await buffer(stream.end(request.body));
    if (blocks.at(-1)?.["grpc-status"] === undefined) return toMessage(UNAVAILABLE);
    return { headers: blocks[0]!, body, trailers: blocks[1] };
  }

  #count(name: string): undefined {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }
}

function omit(headers: IncomingHttpHeaders, prefix: string): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith(prefix)));
}

function toMessage({ code, message }: EtcdStatus): Message {
  const headers = {
    "content-type": "application/grpc",
    "grpc-status": String(code),
    "grpc-message": message,
  };
  return { headers, body: Buffer.of() };
}

function respond(stream: ServerHttp2Stream, { headers, body, trailers }: Message): void {
  if (trailers === undefined) return stream.respond(headers, { endStream: true });
  stream.respond(headers, { waitForTrailers: true });
  stream.once("wantTrailers", () => stream.sendTrailers(trailers)).end(body);
}

/** Omits the member ID and the term, in which two attempts may differ. */
function formatResponse(request: Message, { body }: Message): string {
  const { responseType } = WRITES.find(({ path }) => path === request.headers[":path"])!;
  const { header, ...rest } = responseType.decode(body.subarray(PREFIX_BYTES));
  return JSON.stringify([header!.revision, rest], (_key, value: unknown) =>
    typeof value === "bigint" ? String(value) : value,
  );
}
