import type { ClientHttp2Session, OutgoingHttpHeaders } from "node:http2";
import { WRITE_ID_METADATA } from "@kvorum/proto";

const NEVER_INDEXED = [WRITE_ID_METADATA];

/**
 * Keeps write IDs out of the HPACK dynamic table, for which grpc-js has no option. Each ID would shift and evict the
 * other fields, so that the member would have to decode all of them again.
 */
export function neverIndexWriteIds(session: ClientHttp2Session | undefined): void {
  if (session === undefined || !Reflect.has(process, "getBuiltinModule")) return;
  // A static import would slow the commands that open no connection.
  const { sensitiveHeaders } = process.getBuiltinModule("node:http2");
  const request = session.request.bind(session);
  session.request = (headers: OutgoingHttpHeaders = {}, options) => {
    if (WRITE_ID_METADATA in headers) Reflect.set(headers, sensitiveHeaders, NEVER_INDEXED);
    return request(headers, options);
  };
}
