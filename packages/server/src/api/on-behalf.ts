/**
 * Method wrappers whose handlers receive a member scoped to the caller's credentials. While authentication is
 * disabled, all requests on a connection share one scoped member, which keeps the overhead low.
 */
import type { Later } from "../lib/reply.ts";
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
  own: MemberPort,
  request: Request,
  call: Call,
) => Response | Later<Response>;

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
  const handle = (request: Request, call: Call): Response | Later<Response> => {
    if (!member.isAuthEnabled) return handler(member.from(call.client), request, call);
    const own = member.as(credentialsOf(call), call.client);
    const recognized = own.recognized();
    if (recognized === undefined) return handler(own, request, call);
    return Promise.resolve(recognized).then(() => handler(own, request, call));
  };
  return unary(method, handle, complete);
}

/** Like `serverStream`, but runs the handler with the caller's credentials. */
export function serverStreamFor<Request, Response>(
  member: MemberPort,
  method: RpcMethod<Request, Response>,
  handler: (own: MemberPort, request: Request, stream: ResponseStream<Response>) => Promise<void>,
): MethodRegistration {
  return serverStream(method, async (request, call, sink) => {
    const own = member.as(credentialsOf(call), call.client);
    await own.recognized();
    return handler(own, request, { call, sink });
  });
}

/** etcd's `token` metadata key takes precedence over `authorization`. */
export function credentialsOf(call: Call): Credentials {
  const token = call.get("token") ?? call.get("authorization");
  if (token === undefined) {
    const isOwn = call.get(GATEWAY) === undefined;
    return { token, certificateName: isOwn ? call.certificateName : undefined };
  }
  const bare = token.startsWith(BEARER) ? token.slice(BEARER.length) : token;
  return { token: bare, certificateName: undefined };
}
