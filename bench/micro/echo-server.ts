/**
 * The server process of grpc-servers.ts: a unary gRPC echo on loopback, without protobuf. The arguments are the
 * implementation and the method path. It sends its port to the parent, then responds to every message from the
 * parent with its CPU time in microseconds.
 */
import { once } from "node:events";
import { createServer as createHttp2Server, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo, createServer, type Server } from "node:net";
import * as grpc from "@grpc/grpc-js";
import { GrpcCode } from "@kvorum/proto";
import { nodeClock } from "../../packages/server/src/base/env/node-env.ts";
import { unary } from "../../packages/server/src/transport/rpc/service.ts";
import { RpcError } from "../../packages/server/src/transport/rpc/status.ts";
import { ListeningServer } from "../../packages/server/src/transport/rpc/testing/listening-server.ts";

const [implementation = "", path = ""] = process.argv.slice(2);
const identity = <T>(message: T): T => message;

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

function serveKvorum(): Promise<number> {
  const bytes = { decode: identity<Uint8Array>, encode: identity<Uint8Array> };
  const method = {
    path,
    requestType: bytes,
    responseType: bytes,
    requestStream: false,
    responseStream: false,
  };
  const server = new ListeningServer({
    clock: nodeClock,
    methods: [unary(method, (request) => request)],
    interceptors: [],
    receiveBytesMax: 1024,
    concurrentStreamsMax: 0,
    keepaliveIntervalMs: 0,
    keepaliveTimeoutMs: 0,
    stopStatus: new RpcError(GrpcCode.Unavailable, "stopped"),
  });
  return listen(createServer({ noDelay: true }, (socket) => server.accept(socket)));
}

/** The lower bound for any gRPC server built on node:http2: it only echoes the body and sends trailers. */
function serveHttp2(): Promise<number> {
  const server = createHttp2Server().on("stream", (stream: ServerHttp2Stream) => {
    const chunks: Buffer[] = [];
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.on("end", () => {
      stream.respond(
        { ":status": 200, "content-type": "application/grpc" },
        { waitForTrailers: true },
      );
      stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
      stream.end(Buffer.concat(chunks));
    });
  });
  return listen(server);
}

function serveGrpcJs(): Promise<number> {
  const server = new grpc.Server({ "grpc.enable_channelz": 0 });
  const echo: grpc.handleUnaryCall<Buffer, Buffer> = (call, respond) => respond(null, call.request);
  server.register(path, echo, identity<Buffer>, identity<Buffer>, "unary");
  return new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve(port) : reject(error),
    );
  });
}

const SERVERS: Readonly<Record<string, () => Promise<number>>> = {
  Kvorum: serveKvorum,
  "node:http2": serveHttp2,
  "grpc-js": serveGrpcJs,
};

process.on("disconnect", () => process.exit(0));
process.on("message", () => {
  const { user, system } = process.cpuUsage();
  process.send?.(user + system);
});
process.send?.(await SERVERS[implementation]!());
