/** A gRPC server with scripted responses, for faults that are rare with a real server. */
import type { Metadata, ServerDuplexStream } from "@grpc/grpc-js";
import type { EtcdStatus, MethodDefinition } from "@kvorum/proto";

import * as grpc from "@grpc/grpc-js";

/** Returns a response, throws a status, or never settles. */
export type UnaryHandler<Request, Response> = (
  request: Request,
  metadata: Metadata,
) => Response | Promise<Response>;

export class ScriptedServer {
  readonly #server = new grpc.Server();
  #port = 0;

  get endpoint(): string {
    return `127.0.0.1:${this.#port}`;
  }

  unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): this {
    const handle: grpc.handleUnaryCall<Request, Response> = (call, callback) => {
      void respondWith(handler, call, callback);
    };
    this.#server.addService(toServiceDefinition(method), { [method.name]: handle });
    return this;
  }

  bidi<Request, Response>(
    method: MethodDefinition<Request, Response>,
    handler: (stream: ServerDuplexStream<Request, Response>) => void,
  ): this {
    this.#server.addService(toServiceDefinition(method), { [method.name]: handler });
    return this;
  }

  /** Listens on an ephemeral port. */
  start(): Promise<this> {
    return new Promise((resolve, reject) => {
      const credentials = grpc.ServerCredentials.createInsecure();
      this.#server.bindAsync("127.0.0.1:0", credentials, (error, port) => {
        this.#port = port;
        return error === null ? resolve(this) : reject(error);
      });
    });
  }

  stop(): void {
    this.#server.forceShutdown();
  }
}

async function respondWith<Request, Response>(
  handler: UnaryHandler<Request, Response>,
  call: grpc.ServerUnaryCall<Request, Response>,
  callback: grpc.sendUnaryData<Response>,
): Promise<void> {
  try {
    callback(null, await handler(call.request, call.metadata));
  } catch (error) {
    callback(toStatus(error));
  }
}

function toServiceDefinition<Request, Response>(
  method: MethodDefinition<Request, Response>,
): grpc.ServiceDefinition {
  const { path, name, requestType, responseType, requestStream, responseStream } = method;
  const codecs = {
    requestSerialize: requestType.encode,
    requestDeserialize: requestType.decode,
    responseSerialize: responseType.encode,
    responseDeserialize: responseType.decode,
  };
  return { [name]: { path, requestStream, responseStream, ...codecs } };
}

/** Converts a status to the error that grpc-js expects from a handler or in a stream. */
export function toStatus(error: unknown): Error & { code: number; details: string } {
  const { code, message } = error as EtcdStatus;
  return Object.assign(new Error(message), { code, details: message });
}
