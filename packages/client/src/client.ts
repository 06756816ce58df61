import type { MethodDefinition } from "@kvorum/proto";
import { Caller } from "./transport/invoker.ts";
import { ClusterClient } from "./rpc/cluster-client.ts";
import { EndpointSync } from "./endpoint-sync.ts";
import { MaintenanceClient } from "./rpc/maintenance-client.ts";
import { Namespace } from "./namespace.ts";
import type { CallOptions, ClientOptions } from "./transport/options.ts";
import type { RetryPolicy } from "./transport/retry.ts";

/**
 * A client of one cluster. Creating it is cheap, because it loads grpc-js and connects only for the first
 * call. Every failure is an EtcdError with the code and text that the server gave, or with "context
 * deadline exceeded", "context canceled" or gRPC's own text.
 */
export class Client extends Namespace {
  readonly cluster: ClusterClient;
  readonly maintenance: MaintenanceClient;
  readonly #caller: Caller;
  readonly #sync: EndpointSync;

  constructor(options: ClientOptions) {
    const caller = new Caller(options);
    super(caller, new Uint8Array());
    this.#caller = caller;
    this.cluster = new ClusterClient(caller);
    this.maintenance = new MaintenanceClient(caller);
    this.#sync = new EndpointSync(caller, this.cluster, options);
    const { authToken } = options;
    if (authToken !== undefined) caller.useTokens(() => authToken(this));
  }

  /** The endpoints that calls go to: those of the options, or the last ones synced or set. */
  get endpoints(): readonly string[] {
    return this.#caller.endpoints;
  }

  /** Sends new calls to these endpoints, of which there must be at least one. Running calls continue. */
  setEndpoints(endpoints: readonly string[]): void {
    this.#caller.setEndpoints(endpoints);
  }

  /**
   * Replaces the endpoints by the client URLs of the cluster's members, without learners and members that
   * have not started. Keeps the old endpoints when there are no such URLs.
   */
  syncEndpoints(options?: CallOptions): Promise<void> {
    return this.#sync.run(options);
  }

  /** Any other unary call: auth, the server's locks and elections, health. */
  call<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    options?: CallOptions & { readonly retry?: RetryPolicy },
  ): Promise<Response> {
    return this.#caller.unary(method, request, options?.retry ?? "nonRepeatable", options);
  }

  /** Any other call with a stream of responses. */
  stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    options?: CallOptions,
  ): AsyncGenerator<Response, void, void> {
    return this.#caller.serverStream(method, request, options);
  }

  /**
   * Ends all running calls with Canceled and closes the connections. Sessions are lost. Close them first if
   * others should not wait until their leases expire.
   */
  close(): void {
    this.#sync.stop();
    this.#caller.close();
  }
}

export function createClient(options: ClientOptions): Client {
  return new Client(options);
}
