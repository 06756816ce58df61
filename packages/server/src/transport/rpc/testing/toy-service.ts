/** A test service with three methods and plain-text messages, and a client for it. */
import { Client, credentials, Metadata } from "@grpc/grpc-js";
import { GrpcCode } from "@kvorum/proto";
import { nodeClock } from "../../../base/env/node-env.ts";
import type { LongMessage } from "../../../base/lib/long-message.ts";
import type { Interceptor, MethodRegistration, RpcMethod, UnaryMethod } from "../service.ts";
import type { RpcServerOptions } from "../server.ts";
import { RpcError } from "../status.ts";
import { closeAfterTest } from "../../../testing/close-after-test.ts";
import { ListeningServer } from "./listening-server.ts";

const textCodec = {
  decode(bytes: Uint8Array): string {
    if (bytes[0] === 0xff) throw new Error("cannot parse invalid wire-format data");
    return Buffer.from(bytes).toString("utf8");
  },
  encode: (message: string): Uint8Array => Buffer.from(message, "utf8"),
};

function method(
  name: string,
  requestStream: boolean,
  responseStream: boolean,
): RpcMethod<string, string> {
  const path = `/toy.Toy/${name}`;
  return { path, requestType: textCodec, responseType: textCodec, requestStream, responseStream };
}

export const Toy = {
  echo: method("Echo", false, false),
  count: method("Count", false, true),
  chat: method("Chat", true, true),
} as const;

/** Echo with responses that are encoded incrementally as they are sent. Throws on a read past the end. */
export const LONG_ECHO: UnaryMethod<string, string> = {
  ...Toy.echo,
  responseType: { encode: (message) => new LongText(message) },
};

/** Memory that a `LONG_ECHO` response retains in addition to its bytes. */
export const EXTRA_RETAINED_BYTES = 64 * 1024;

class LongText implements LongMessage {
  readonly length: number;
  readonly retainedBytes: number;
  readonly #bytes: Buffer;
  #taken = 0;

  constructor(message: string) {
    this.#bytes = Buffer.from(message, "utf8");
    this.length = this.#bytes.length;
    this.retainedBytes = this.length + EXTRA_RETAINED_BYTES;
  }

  preview(): LongMessage {
    return new LongText(this.#bytes.toString());
  }

  take(target: Buffer, start: number, end: number): void {
    const sourceEnd = this.#taken + end - start;
    if (end <= start || sourceEnd > this.length) {
      throw new Error(`cannot take ${end - start} bytes: out of range`);
    }
    this.#bytes.copy(target, start, this.#taken, sourceEnd);
    this.#taken = sourceEnd;
  }
}

export interface ToyServer {
  readonly server: ListeningServer;
  readonly client: Client;
  readonly port: number;
  close(): Promise<void>;
}

/** Starts a server that is closed automatically when the test ends. */
export async function startToyServer(
  methods: readonly MethodRegistration[],
  overrides: Partial<RpcServerOptions> & { interceptors?: readonly Interceptor[] } = {},
): Promise<ToyServer> {
  const server = new ListeningServer({
    clock: nodeClock,
    methods,
    interceptors: [],
    receiveBytesMax: 64 * 1024,
    concurrentStreamsMax: 100,
    keepaliveIntervalMs: 0,
    keepaliveTimeoutMs: 0,
    stopStatus: new RpcError(GrpcCode.Unavailable, "server stopped"),
    ...overrides,
  });
  const address = { url: "http://127.0.0.1:0", hostname: "127.0.0.1", port: 0, socketPath: "" };
  const { port } = await server.listen(address);
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  const close = closeAfterTest(async () => {
    client.close();
    await server.stop(0);
  });
  return { server, client, port, close };
}

export interface UnaryResult {
  readonly code: number;
  readonly details: string;
  readonly response: string | undefined;
}

const toBuffer = (message: string | Buffer): Buffer => Buffer.from(message as string);
const asText = (bytes: Buffer): string => bytes.toString("utf8");

/** Makes one unary call. Never rejects. */
export function callUnary(
  client: Client,
  path: string,
  request: string | Buffer,
  metadata: Record<string, string> = {},
): Promise<UnaryResult> {
  const headers = new Metadata();
  for (const [key, value] of Object.entries(metadata)) headers.set(key, value);
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, toBuffer, asText, request, headers, (error, response) => {
      resolve({ code: error?.code ?? 0, details: error?.details ?? "", response });
    });
  });
}

export function openChat(client: Client, path: string) {
  return client.makeBidiStreamRequest<string | Buffer, string>(path, toBuffer, asText);
}

export function openCount(client: Client, path: string, request: string) {
  return client.makeServerStreamRequest<string, string>(path, toBuffer, asText, request);
}
