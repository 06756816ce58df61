import { EtcdError, GrpcCode } from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import { RedirectError } from "../../base/lib/redirect-error.ts";
import type { Call } from "../../transport/rpc/service.ts";
import { RpcError } from "../../transport/rpc/status.ts";
import type { ClientHandler } from "../caller-scope.ts";

/**
 * Wraps a handler to report errors as etcd's Lock and Election services do. In etcd these are clients of the
 * other services, so they preserve error messages but lose the status codes.
 */
export function withoutErrorCodes<Request, Response>(
  handler: (scoped: MemberInterface, request: Request, call: Call) => Promise<Response>,
): ClientHandler<Request, Response> {
  return (scoped, request, call) =>
    handler(scoped, request, call).catch((error: unknown) => throwWithoutCode(error));
}

export function throwWithoutCode(error: unknown): never {
  if (!(error instanceof EtcdError) || error instanceof RedirectError) throw error;
  throw new RpcError(GrpcCode.Unknown, error.message, { cause: error });
}
