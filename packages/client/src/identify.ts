/**
 * Asks a member who it is. Every unary call needs a user once authentication is on, but the answer to a watch has a
 * header even if the watch is denied. So this needs no password, and no leader either.
 */
import {
  EtcdError,
  GrpcCode,
  ResponseHeader,
  Watch,
  WatchCreateRequest,
  WatchRequest,
} from "@kvorum/proto";
import type { Caller } from "./transport/invoker.ts";
import type { CallOptions } from "./transport/options.ts";
import { readStream } from "./transport/read-stream.ts";

export interface Identity extends ResponseHeader {
  /** The endpoint that answered. */
  readonly endpoint: string;
}

export function identify(caller: Caller, given: CallOptions): Promise<Identity> {
  const options = { ...given, withoutToken: true };
  const scope = caller.scope(options, caller.commandTimeoutMs);
  const { path } = Watch.watch;
  return caller.attempts(path, "repeatable", scope, options, async (connection, metadata) => {
    const stream = connection.bidiStream(Watch.watch, metadata, scope);
    const createRequest = WatchCreateRequest.create({ key: Uint8Array.of(0) });
    stream.write(WatchRequest.create({ createRequest }));
    for await (const { header = ResponseHeader.create() } of readStream(stream, scope)) {
      return { ...header, endpoint: connection.endpoint.text };
    }
    throw new EtcdError(GrpcCode.Unavailable, "the watch stream ended without an answer");
  });
}
