/**
 * Queries the log position together with the HTTP/2 connection preface. grpc-js starts no call before the server's
 * SETTINGS frame has arrived, so an ordinary query would cost the first write a round trip.
 */
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from "node:http2";
import type { Socket } from "node:net";
import { GrpcCode, Health, POSITION_QUERY, PROBE_SERVICE, WRITE_ID_METADATA } from "@kvorum/proto";

const CONCLUSIVE_CODES: readonly number[] = [
  GrpcCode.OK,
  GrpcCode.NotFound,
  GrpcCode.Unimplemented,
];

/** grpc-js does not expose its session, but Node.js binds it to the socket, under a key that varies. Other runtimes may not. */
export function findSession(socket: Socket): ClientHttp2Session | undefined {
  const properties = socket as unknown as Record<PropertyKey, ClientHttp2Session | undefined>;
  return Reflect.ownKeys(socket)
    .map((key) => properties[key])
    .find((value) => value?.constructor?.name === "ClientHttp2Session");
}

export class EarlyQuery {
  /** Resolves to the headers, or to undefined if the query has failed. */
  readonly response: Promise<IncomingHttpHeaders | undefined>;
  readonly #stream: ClientHttp2Stream;

  constructor(session: ClientHttp2Session, authority: string, apiVersion: string) {
    const stream = session.request({
      ":method": "POST",
      ":authority": authority,
      ":path": Health.check.path,
      "content-type": "application/grpc",
      te: "trailers",
      "client-api-version": apiVersion,
      [WRITE_ID_METADATA]: POSITION_QUERY,
    });
    this.#stream = stream;
    this.response = new Promise((resolve) => {
      stream.on("error", () => undefined).on("close", () => resolve(undefined));
      stream.on("response", (headers) => {
        const code = Number(headers["grpc-status"] ?? GrpcCode.OK);
        const isConclusive = headers[":status"] === 200 && CONCLUSIVE_CODES.includes(code);
        resolve(isConclusive ? headers : undefined);
      });
    });
    const message = Health.check.requestType.encode({ service: PROBE_SERVICE });
    stream.resume().end(Buffer.concat([Uint8Array.of(0, 0, 0, 0, message.length), message]));
  }

  /** A stream without a response would keep a closed session open. */
  cancel(): void {
    this.#stream.destroy();
  }
}
