import {
  Auth,
  EtcdError,
  EtcdErrors,
  hideEndpointPasswords,
  type MethodDefinition,
} from "@kvorum/proto";
import { Namespace } from "./namespace.ts";
import { parseEndpoint } from "./net/endpoint.ts";
import { AuthClient } from "./rpc/auth-client.ts";
import { withChecks } from "./rpc/check-request.ts";
import { ClusterClient } from "./rpc/cluster-client.ts";
import { BackupClient } from "./rpc/backup-client.ts";
import { MaintenanceClient } from "./rpc/maintenance-client.ts";
import { TrafficClient } from "./rpc/traffic-client.ts";
import { Invoker } from "./failover/invoker.ts";
import { TIMER_MS_MAX } from "./transport/call-scope.ts";
import { checkOptions } from "./transport/check-options.ts";
import type { CallOptions, ClientLog, RetryPolicy, TransportOptions } from "./transport/options.ts";
import { PlaintextPolicy } from "./transport/plaintext-policy.ts";
import { toEtcdError } from "./transport/to-etcd-error.ts";

const SYNC_TIMEOUT_MS = 5000;

/** Client configuration. Durations are in milliseconds and sizes in bytes. */
export interface ClientOptions extends TransportOptions {
  /**
   * For a program that puts URLs from a member list into `endpoints` or `setEndpoints`: the endpoints that its user
   * chose. They alone then decide which URLs get credentials without TLS.
   */
  readonly givenEndpoints?: readonly string[] | undefined;
  /** The interval between automatic calls of `syncEndpoints`. Default: disabled. */
  readonly autoSyncIntervalMs?: number | undefined;
  /**
   * Provides the auth token that is sent with every call. Called before the first call, and again when a server rejects
   * the token. It may make calls through the client if it sets `withoutToken`. `endpoint` is a member that has
   * rejected the token in a call addressed to it. It should issue the next, because etcd rejects a shadow member's.
   */
  readonly authToken?:
    | ((client: Client, endpoint?: string) => Promise<string | undefined>)
    | undefined;
}

/**
 * A client for one cluster. Creating it is cheap: it loads grpc-js and connects on the first call. Every
 * failed request is an EtcdError with the server's code and message, or with "context deadline exceeded", "context
 * canceled" or a gRPC message.
 */
export class Client extends Namespace {
  readonly auth: AuthClient;
  readonly cluster: ClusterClient;
  readonly maintenance: MaintenanceClient;
  readonly backup: BackupClient;
  readonly traffic: TrafficClient;
  readonly #invoker: Invoker;
  readonly #plaintext: PlaintextPolicy;
  readonly #hasGivenEndpoints: boolean;
  readonly #syncTimer: NodeJS.Timeout | undefined;
  #isSyncing = false;

  constructor(options: ClientOptions) {
    checkOptions(options);
    const endpoints = options.endpoints.map(hideEndpointPasswords);
    const plaintext = new PlaintextPolicy(options.givenEndpoints ?? endpoints, {
      hasTls: options.tls !== undefined,
      hasCredentials: Boolean(options.authToken),
    });
    // A spread omits the getters and methods of a class.
    const { tls, log, guard, failFast, onWait, onMembers, commandTimeoutMs } = options;
    const inherited = { tls, log, guard, failFast, onWait, onMembers, commandTimeoutMs };
    const invoker = new Invoker({ ...options, ...inherited, endpoints, plaintext });
    super(invoker, new Uint8Array());
    this.#invoker = invoker;
    this.#plaintext = plaintext;
    this.#hasGivenEndpoints = options.givenEndpoints !== undefined;
    this.auth = new AuthClient(invoker);
    this.cluster = new ClusterClient(invoker);
    this.maintenance = new MaintenanceClient(invoker);
    this.backup = new BackupClient(invoker);
    this.traffic = new TrafficClient(invoker);
    const { authToken, autoSyncIntervalMs = 0 } = options;
    if (autoSyncIntervalMs > 0) {
      const intervalMs = Math.min(autoSyncIntervalMs, TIMER_MS_MAX);
      this.#syncTimer = setInterval(() => void this.#autoSync(log), intervalMs).unref();
    }
    if (authToken) invoker.useTokens((endpoint) => authToken(this, endpoint));
  }

  /** The current endpoints: the configured ones, or the result of the last sync or `setEndpoints`. */
  get endpoints(): readonly string[] {
    return this.#invoker.endpoints;
  }

  get isClosed(): boolean {
    return this.#invoker.isClosed;
  }

  /** Sends new calls to these endpoints, of which there must be at least one. In-flight calls continue. */
  setEndpoints(endpoints: readonly string[]): void {
    checkOptions({ endpoints });
    if (!this.#hasGivenEndpoints) this.#plaintext.addGiven(endpoints);
    this.#invoker.setEndpoints(endpoints.map(hideEndpointPasswords));
  }

  /**
   * Replaces the endpoints with the client URLs of the cluster's members, excluding learners and members that
   * have not started. A read replica may be in a distant site, so it is kept if the client uses it, but never added.
   * A client that uses TLS adds no plaintext URL. Keeps the current endpoints if there are no such URLs.
   */
  async syncEndpoints(options?: CallOptions): Promise<void> {
    const { members } = await this.cluster.memberList(options);
    const targetOf = (endpoint: string): string => parseEndpoint(endpoint, false).target;
    const inUseAt = (url: string): string[] =>
      this.endpoints.filter((endpoint) => targetOf(endpoint) === targetOf(url));
    const isInUse = (url: string): boolean => inUseAt(url).length > 0;
    const usable = members.filter(
      ({ name, isLearner, isReadReplica, clientURLs }) =>
        name !== "" && (isReadReplica ? clientURLs.some(isInUse) : !isLearner),
    );
    const endpoints = usable
      .flatMap((member) => member.clientURLs)
      .flatMap((url) =>
        this.#plaintext.isDowngrade(url) ? inUseAt(url) : hideEndpointPasswords(url),
      );
    if (endpoints.length > 0) this.#invoker.setEndpoints(endpoints);
  }

  /** Invokes any unary RPC, such as `LockService.lock`. */
  call<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    options?: CallOptions & { readonly retry?: RetryPolicy },
  ): Promise<Response> {
    const policy = options?.retry ?? "nonRepeatable";
    return withChecks(this.#invoker).unary(method, request, policy, options);
  }

  /** Invokes any server-streaming RPC, such as `ElectionService.observe`. */
  stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Partial<Request>,
    options?: CallOptions,
  ): AsyncGenerator<Response, void, void> {
    return withChecks(this.#invoker).serverStream(method, request, options);
  }

  /**
   * Fails all in-flight calls with Canceled and closes the connections. Sessions are lost; close them first so
   * that other clients need not wait for their leases to expire.
   */
  close(): void {
    clearInterval(this.#syncTimer);
    this.#invoker.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  /** Logs a failure instead of throwing it, because the next attempt follows soon. */
  async #autoSync(log: ClientLog | undefined): Promise<void> {
    if (this.#isSyncing) return;
    this.#isSyncing = true;
    try {
      await this.syncEndpoints({ timeoutMs: SYNC_TIMEOUT_MS });
    } catch (thrown) {
      log?.("warn", "failed to sync endpoints", { error: toEtcdError(thrown).toRpcString() });
    } finally {
      this.#isSyncing = false;
    }
  }
}

export function createClient(options: ClientOptions): Client {
  return new Client(options);
}

export interface Credentials {
  readonly name: string;
  readonly password: string;
}

/**
 * Exchanges a user name and password for a token, for use in `ClientOptions.authToken`. If authentication is
 * disabled, ignores the credentials and returns undefined, as etcd's clients do.
 */
export async function passwordToken(
  client: Client,
  credentials: Credentials,
  timeoutMs: number,
  endpoint?: string,
): Promise<string | undefined> {
  try {
    const options = { withoutToken: true, timeoutMs, endpoint };
    const { token } = await client.call(Auth.authenticate, { ...credentials }, options);
    return token;
  } catch (error) {
    if (error instanceof EtcdError && error.is(EtcdErrors.authNotEnabled)) return undefined;
    throw error;
  }
}
