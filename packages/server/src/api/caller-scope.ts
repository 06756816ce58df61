/**
 * Method wrappers whose handlers receive a member scoped to the caller's credentials. While authentication is
 * disabled, all requests on a connection share one scoped member, which keeps the overhead low.
 */
import type { AsyncResult } from "../lib/reply.ts";
import type { Credentials, MemberPort } from "../member/ports.ts";
import {
  type Call,
  type MethodRegistration,
  type ResponseSink,
  type RpcMethod,
  serverStream,
  unary,
  type UnaryMethod,
} from "../rpc/service.ts";

const BEARER = "Bearer ";
/** Metadata set by the gRPC gateway. The gateway's certificate does not identify the client behind it. */
const GATEWAY = "grpcgateway-accept";

export type ClientHandler<Request, Response> = (
  scoped: MemberPort,
  request: Request,
  call: Call,
) => Response | AsyncResult<Response>;

export interface ResponseStream<Response> {
  readonly call: Call;
  readonly sink: ResponseSink<Response>;
}

/** Like `unary`, but runs the handler with the caller's credentials. */
export function unaryFor<Request, Response>(
  member: MemberPort,
  method: UnaryMethod<Request, Response>,
  handler: ClientHandler<Request, Response>,
  complete?: (response: Response) => Response,
): MethodRegistration {
  const handle = (request: Request, call: Call): Response | AsyncResult<Response> => {
    if (!member.isAuthEnabled) return handler(member.from(call.client), request, call);
    const scoped = member.as(credentialsOf(call), call.client);
    const verified = scoped.verifyCredentials();
    if (verified === undefined) return handler(scoped, request, call);
    return Promise.resolve(verified).then(() => handler(scoped, request, call));
  };
  return unary(method, handle, complete);
}

/** Like `serverStream`, but runs the handler with the caller's credentials. */
export function serverStreamFor<Request, Response>(
  member: MemberPort,
  method: RpcMethod<Request, Response>,
  handler: (
    scoped: MemberPort,
    request: Request,
    stream: ResponseStream<Response>,
  ) => Promise<void>,
): MethodRegistration {
  return serverStream(method, async (request, call, sink) => {
    const scoped = member.as(credentialsOf(call), call.client);
    await scoped.verifyCredentials();
    return handler(scoped, request, { call, sink });
  });
}

/** etcd's `token` metadata key takes precedence over `authorization`. */
export function credentialsOf(call: Call): Credentials {
  const token = call.get("token") ?? call.get("authorization");
  if (token === undefined) {
    const isDirect = call.get(GATEWAY) === undefined;
    return { token, certificateName: isDirect ? call.certificateName : undefined };
  }
  const bare = token.startsWith(BEARER) ? token.slice(BEARER.length) : token;
  return { token: bare, certificateName: undefined };
}
