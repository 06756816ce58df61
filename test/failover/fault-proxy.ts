/** A gRPC proxy that injects a fault into the calls that a test chooses. */
import { once } from "node:events";
import {
  connect,
  constants,
  createServer,
  type Http2Session,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { type EtcdStatus, WRITE_ID_METADATA, WRITE_RECORDED_METADATA } from "@kvorum/proto";

export type Fault =
  | "lose request"
  | "lose response"
  | "hold request"
  | "hold response"
  /** Holds the responses of this call and of all later ones on its connection. */
  | "go silent"
  | "bad gateway"
  | (EtcdStatus & { readonly isRecorded?: boolean })
  | undefined;

/** It may change the headers, and delay the call. */
export type Decide = (method: string, headers: IncomingHttpHeaders) => Fault | Promise<Fault>;

export interface FaultProxy {
  readonly endpoint: string;
  /** The URL of the member for new connections. */
  target: string;
  /** Drops Kvorum's request metadata, as etcd's grpc-proxy does. */
  dropsMetadata: boolean;
  readonly calls: { readonly method: string; readonly id: string | undefined }[];
}

/** Applies the faults in turn to the calls of one method. */
export function failNext(name: string, ...faults: (Fault | Promise<Fault>)[]): Decide {
  return (method) => (method === name ? faults.shift() : undefined);
}

function reject(stream: ServerHttp2Stream, fault: Extract<Fault, object>): void {
  const headers = {
    "content-type": "application/grpc",
    "grpc-status": fault.code,
    "grpc-message": encodeURI(fault.message),
    ...(fault.isRecorded === true && { [WRITE_RECORDED_METADATA]: "true" }),
  };
  stream.resume().respond(headers, { endStream: true });
}

export async function startFaultProxy(
  t: TestContext,
  target: string,
  decide?: Decide,
): Promise<FaultProxy> {
  const server = createServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const proxy: FaultProxy = { endpoint, target, dropsMetadata: false, calls: [] };
  const sessions: Http2Session[] = [];
  server.on("session", (session) => {
    const disconnect = (): void => session.destroy();
    const member = connect(proxy.target).on("error", disconnect).on("close", disconnect);
    sessions.push(session, member);
    let isSilent = false;
    const handle = async (
      stream: ServerHttp2Stream,
      headers: IncomingHttpHeaders,
    ): Promise<void> => {
      stream.on("error", () => undefined);
      const method = headers[":path"]!.split("/").at(-1)!;
      proxy.calls.push({ method, id: headers[WRITE_ID_METADATA] as string | undefined });
      const fault = await decide?.(method, headers);
      isSilent ||= fault === "go silent";
      if (stream.closed || stream.destroyed || fault === "hold request") return;
      if (fault === "lose request" || member.closed || member.destroyed) return disconnect();
      if (fault === "bad gateway")
        return stream.resume().respond({ ":status": 502 }, { endStream: true });
      if (typeof fault === "object") return reject(stream, fault);
      const kept = Object.entries(headers).filter(
        ([name]) => !proxy.dropsMetadata || !name.startsWith("kvorum-"),
      );
      const call = stream.pipe(member.request(Object.fromEntries(kept))).on("error", disconnect);
      let trailers = {};
      call.on("trailers", (received) => (trailers = received));
      stream.on("wantTrailers", () => stream.sendTrailers(trailers));
      call.on("response", (response, flags) => {
        if (fault === "lose response") disconnect();
        if (fault !== undefined || isSilent || stream.closed || stream.destroyed) return;
        const endStream = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
        stream.respond(response, { endStream, waitForTrailers: !endStream });
        call.pipe(stream);
      });
    };
    session.on("stream", (stream, headers) => void handle(stream, headers));
  });
  t.after(() => {
    for (const session of sessions) session.destroy();
    server.close();
  });
  return proxy;
}
