/** Errors are sent between peers as a JSON body with a gRPC code and a message. */
import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { PeerReply } from "./peer-client.ts";

const STATUS_OK = 200;
/** The peer runs a release that does not have this path. */
const STATUS_NOT_FOUND = 404;

export function encodePeerError(error: unknown): string {
  const code = error instanceof EtcdError ? error.code : GrpcCode.Unknown;
  return JSON.stringify({ code, message: error instanceof Error ? error.message : String(error) });
}

/** Returns the body of a successful response, or throws the EtcdError in a failed one. */
export function bodyOrThrow(reply: PeerReply): Buffer {
  if (reply.status === STATUS_OK) return reply.body;
  const text = reply.body.toString();
  const code = reply.status === STATUS_NOT_FOUND ? GrpcCode.Unimplemented : GrpcCode.Unknown;
  throw (
    decodePeerError(text) ??
    new EtcdError(code, `peer responded with status ${reply.status}: ${text}`)
  );
}

function decodePeerError(text: string): EtcdError | undefined {
  if (!text.startsWith("{")) return undefined;
  const fields = JSON.parse(text) as { code?: unknown; message?: unknown };
  if (typeof fields.code !== "number" || typeof fields.message !== "string") return undefined;
  return new EtcdError(fields.code, fields.message);
}
