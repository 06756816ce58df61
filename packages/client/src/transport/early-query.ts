import type { ClientHttp2Session, IncomingHttpHeaders } from "node:http2";
import { GrpcCode, Health, POSITION_QUERY, PROBE_SERVICE, WRITE_ID_METADATA } from "@kvorum/proto";
import { API_VERSION, toFrame } from "./call.ts";

const CONCLUSIVE_CODES: readonly number[] = [
  GrpcCode.OK,
  GrpcCode.NotFound,
  GrpcCode.Unimplemented,
];

/** Resolves to the headers, or to undefined if the query has failed. */
export type EarlyResponse = Promise<IncomingHttpHeaders | undefined>;

/**
 * Queries the log position together with the HTTP/2 connection preface. grpc-js starts no call before the server's
 * SETTINGS frame has arrived, so an ordinary query would cost the first write a round trip.
 */
export function queryEarly(session: ClientHttp2Session, authority: string): EarlyResponse {
  return new Promise<IncomingHttpHeaders | undefined>((resolve) => {
    const stream = session.request({
      ":method": "POST",
      ":authority": authority,
      ":path": Health.check.path,
      "content-type": "application/grpc",
      te: "trailers",
      "client-api-version": API_VERSION,
      [WRITE_ID_METADATA]: POSITION_QUERY,
    });
    stream.on("error", () => undefined).on("close", () => resolve(undefined));
    stream.on("response", (headers) => {
      const code = Number(headers["grpc-status"] ?? GrpcCode.OK);
      const isConclusive = headers[":status"] === 200 && CONCLUSIVE_CODES.includes(code);
      resolve(isConclusive ? headers : undefined);
    });
    stream.resume().end(toFrame(Health.check.requestType.encode({ service: PROBE_SERVICE })));
  }).catch(() => undefined);
}
