/** Creates the clients of a command, which share one login and one cluster. */
import { type Client, type ClientOptions, createClient, UnreachableError } from "@kvorum/client";
import {
  EtcdError,
  EtcdErrors,
  hasStatus,
  Health,
  isMutation,
  isOutcomeUnknown,
  PROBE_SERVICE,
} from "@kvorum/proto";
import type { CallKind } from "../contexts/cluster-check.ts";
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { formatError } from "../format-error.ts";
import { timeLimit } from "../io/pause.ts";

const LOGIN_ATTEMPTS = 4;

/** Rejects unless `client` may send the request to the endpoint. */
export type Verify = (client: Client, endpoint: string, call: CallKind) => Promise<void>;

export interface ClientSettings {
  readonly patienceMs?: number | undefined;
  /** Limits each request for a cluster ID. */
  readonly timeoutMs: number;
  readonly verify?: Verify;
  readonly isVerified?: () => boolean;
  readonly getCandidates?: () => readonly string[];
}

function createVerifiedClient(options: ClientOptions, verify: Verify | undefined): Client {
  if (verify === undefined) return createClient(options);
  const client: Client = createClient({
    ...options,
    guard: (method, request) => {
      const check = options.guard?.(method, request);
      return async (endpoint, hasChoice = false) => {
        const isWrite = isMutation(method, request);
        const pending = verify(client, endpoint, { isWrite, hasChoice });
        // A read without a login reveals no secret, so only its result waits for the check.
        if (!isWrite && !hasChoice && options.authToken === undefined && check === undefined) {
          pending.catch(() => undefined);
          return { pending };
        }
        await pending;
        return check?.(endpoint);
      };
    },
  });
  return client;
}

export interface AuthenticatedClient {
  readonly client: Client;
  /** Creates a further client, which starts with the same token instead of logging in. */
  readonly createExtra: (overrides?: Partial<ClientOptions>) => Client;
}

/**
 * Creates a client and authenticates before the first RPC, so that a wrong password exits with
 * `ExitCode.badConnection`. The client requests a new token when a server rejects the old one. With `patienceMs`, only a
 * rejection within that time is an error, and a slower login continues in the background.
 */
export async function createAuthenticatedClient(
  options: ClientOptions,
  { patienceMs, verify, isVerified, getCandidates, timeoutMs }: ClientSettings,
): Promise<AuthenticatedClient> {
  const { authToken: tokenSource } = options;
  let initialToken: Promise<string | undefined> | undefined;
  // All clients of a command use the same cluster.
  let { clusterId } = options;
  const onClusterId: ClientOptions["onClusterId"] = (id, reported) => {
    clusterId = id;
    options.onClusterId?.(id, reported);
  };
  const createExtra: AuthenticatedClient["createExtra"] = (overrides) => {
    let isFirst = true;
    const authToken: ClientOptions["authToken"] =
      tokenSource &&
      ((own, endpoint) => {
        const token = isFirst ? initialToken : undefined;
        isFirst = false;
        return token ?? tokenSource(own, endpoint);
      });
    const cluster =
      overrides?.endpoints === undefined
        ? { clusterId, onClusterId, endpoints: getCandidates?.() ?? options.endpoints }
        : { clusterId: undefined, onClusterId: undefined, onForeignCluster: undefined };
    const own = { ...options, ...cluster, authToken, ...overrides };
    if (tokenSource === undefined) return createVerifiedClient(own, verify);
    return createVerifiedClient(own, async (extra, endpoint, call) => {
      if (isVerified?.() === true) await verify?.(extra, endpoint, call);
      else if (!own.endpoints.includes(endpoint)) await verifyAdvertised(extra, endpoint);
    });
  };
  // An advertised URL, such as http://localhost:2379, may lead to another cluster from this host.
  const members = new Set<string>();
  const verifyAdvertised = async ({ cluster }: Client, endpoint: string): Promise<void> => {
    if (members.has(endpoint)) return;
    const [own, { clusterId: other }] = await Promise.all([
      typeof clusterId === "bigint" ? { clusterId } : cluster.readClusterId({ timeoutMs }),
      cluster.readClusterId({ endpoint, timeoutMs }),
    ]);
    if (own.clusterId && other && own.clusterId !== other)
      throw EtcdError.from(EtcdErrors.clusterIdMismatch);
    members.add(endpoint);
  };
  const client = createExtra();
  // A token that needs no login could first be sent on a stream, which has no guard. This call rules out a foreign endpoint.
  const first =
    tokenSource && isVerified?.() === true
      ? client
          .call(Health.check, { service: PROBE_SERVICE }, { withoutToken: true, timeoutMs })
          .catch(throwIfMismatch)
      : undefined;
  initialToken = tokenSource && Promise.all([tokenSource(client), first]).then(([token]) => token);
  initialToken?.catch(() => (initialToken = undefined));
  try {
    const patience = patienceMs === undefined ? [] : [timeLimit(patienceMs)];
    await Promise.race([initialToken, ...patience]);
  } catch (error) {
    if (patienceMs === undefined || isRejection(error)) {
      client.close();
      throw new CtlError(ExitCode.badConnection, formatError(error), { cause: error });
    }
  }
  return { client, createExtra };
}

/** Repeats a login that got no answer on a new connection, which a load balancer may give to a member with a quorum. */
export async function createClientWithRetries(
  options: ClientOptions,
  settings: ClientSettings,
): Promise<AuthenticatedClient> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await createAuthenticatedClient(options, settings);
    } catch (error) {
      const { cause } = error as Error;
      // etcd 3.4 reports the call's deadline with code Unknown, if it notices that before the client does.
      const isUnanswered =
        cause instanceof EtcdError &&
        (isOutcomeUnknown(cause) || cause.message === EtcdErrors.contextDeadlineExceeded.message);
      if (attempt === LOGIN_ATTEMPTS || !isUnanswered || cause.cause instanceof UnreachableError)
        throw error;
    }
  }
}

function throwIfMismatch(error: unknown): void {
  if (hasStatus(error, EtcdErrors.clusterIdMismatch)) throw error;
}

function isRejection(error: unknown): boolean {
  const rejections = [EtcdErrors.authFailed, EtcdErrors.authNoPasswordUser];
  return !(error instanceof EtcdError) || rejections.some((status) => error.is(status));
}
