/** A gRPC proxy that chooses a member for each call. It takes plaintext on loopback, and connects with a certificate. */
import { once } from "node:events";
import {
  connect,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { AddressInfo } from "node:net";
import type { SecureContextOptions } from "node:tls";

export interface ProxyOptions {
  readonly tls: SecureContextOptions;
  /** Returns the URL of the member that gets a call. */
  readonly route: (isSnapshot: boolean) => string;
  /** etcd's grpc-proxy drops Kvorum's metadata, whereas nginx passes it on. */
  readonly dropsMetadata: boolean;
  /** Called once, in the middle of the first snapshot, which waits for it. */
  readonly onMidway?: () => Promise<void>;
}

const MIDWAY_BYTES = 2 * 1024 * 1024;

/** Serves while `use` runs. */
export async function withBalancingProxy<T>(
  options: ProxyOptions,
  use: (endpoint: string) => Promise<T>,
): Promise<T> {
  let { onMidway } = options;
  const filter = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
    Object.fromEntries(
      Object.entries(headers).filter(
        ([name]) => !(options.dropsMetadata && name.startsWith("kvorum-")),
      ),
    );
  const server = createServer().on("stream", (stream: ServerHttp2Stream, headers) => {
    const session = connect(options.route(headers[":path"]!.endsWith("/Snapshot")), options.tls);
    const upstream = session.request({ ...filter(headers), ":scheme": "https" });
    let trailers: IncomingHttpHeaders = { "grpc-status": "14", "grpc-message": "no upstream" };
    // The relay below sees every failure.
    for (const emitter of [session, upstream, stream]) emitter.on("error", () => undefined);
    upstream.on("trailers", (received: IncomingHttpHeaders) => (trailers = filter(received)));
    stream
      .on("wantTrailers", () => stream.sendTrailers(trailers))
      .on("close", () => session.destroy());
    stream.pipe(upstream);
    const relay = async (): Promise<void> => {
      const [response] = (await once(upstream, "response")) as [IncomingHttpHeaders];
      const isFinal = "grpc-status" in response;
      stream.respond(filter(response), { endStream: isFinal, waitForTrailers: !isFinal });
      let bytes = 0;
      for await (const chunk of upstream as AsyncIterable<Buffer>) {
        await new Promise((resolve) => stream.write(chunk, resolve));
        if ((bytes += chunk.length) < MIDWAY_BYTES) continue;
        const waiting = onMidway?.();
        onMidway = undefined;
        await waiting;
      }
    };
    void relay().then(
      () => stream.end(),
      () => (stream.headersSent ? stream.end() : stream.destroy()),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).finally(() =>
    server.close(),
  );
}
