/** Observes the member at one endpoint: as a client does if that works, and otherwise through its local view. */
import { parseEndpoint, type TlsOptions } from "@kvorum/client";
import { EtcdErrors, hasStatus, Health, PROBE_SERVICE, type Member } from "@kvorum/proto";
import { hexId } from "../printers/table-data.ts";
import type { Session } from "../session/session.ts";
import {
  type LocalView,
  type PageRequester,
  readLocalReport,
  readOpenEndpoints,
  type ReportQuery,
  toAuthorization,
} from "./local-view.ts";
import { type Page, readPage, requestPage } from "./member-http.ts";
import { type Missing, type Observation, valueOf } from "./observations.ts";
import type { Prober, StatusView } from "./prober.ts";
import { timeLimit } from "../io/pause.ts";

/** A member that takes longer to return its status is also queried over HTTP. */
const FALLBACK_DELAY_MS = 1_000;

export interface EndpointView extends StatusView {
  /** Present if the status was obtained over HTTP. */
  readonly local?: LocalView;
  /** Why the Status RPC failed, if the member responded over HTTP. */
  readonly rpcError?: string;
  /** Set if the status is missing because the endpoint belongs to another cluster. */
  readonly isForeign?: true;
}

function fromLocal(endpoint: string, local: LocalView, rpc?: Missing): EndpointView {
  const view = { endpoint, status: { value: local.status }, about: local.about, local };
  return rpc === undefined ? view : { ...view, rpcError: rpc.missing };
}

export class EndpointProber {
  readonly #session: Session;
  readonly #prober: Prober;
  readonly #tls: TlsOptions | undefined;

  constructor(session: Session, prober: Prober, tls: TlsOptions | undefined) {
    this.#session = session;
    this.#prober = prober;
    this.#tls = tls;
  }

  async probe(endpoint: string): Promise<EndpointView> {
    const stop = new AbortController();
    const rpc = this.#prober.requestStatus(endpoint, stop.signal);
    const isForeign = this.#isForeign(endpoint, stop.signal);
    try {
      const early = await Promise.race([rpc, timeLimit(FALLBACK_DELAY_MS)]);
      const isFinal = early && ("value" in early.status || early.status.advice !== undefined);
      if (isFinal === true) return early!;
      if (!(await isForeign)) return await this.#fallBack(endpoint, rpc);
      return {
        endpoint,
        status: { missing: "this address leads to another cluster" },
        about: undefined,
        isForeign: true,
      };
    } finally {
      stop.abort();
    }
  }

  /** Returns newer details from the same source, or the view itself if there are none. */
  async refresh(view: EndpointView): Promise<EndpointView> {
    if (view.about?.peers === undefined) return view;
    const about =
      view.local === undefined
        ? (await this.#prober.requestStatus(view.endpoint)).about
        : valueOf(await this.#readReport(view.endpoint, { shouldRead: false }))?.about;
    return { ...view, about: about ?? view.about };
  }

  /** Fetches the report of a member that this host cannot reach, through one of `views` that is connected to it. */
  async relay(
    id: bigint,
    views: readonly Pick<EndpointView, "endpoint" | "about">[],
  ): Promise<LocalView | undefined> {
    const member = hexId(id);
    // Members that report their health can also relay.
    const via = views.find(
      ({ about }) =>
        about?.health && about.peers?.some((link) => link.id === member && link.canSend),
    );
    const report = via && valueOf(await this.#readReport(via.endpoint, { member }));
    return report?.status.header?.memberId === id ? report : undefined;
  }

  /** Returns the member's own list, which needs no quorum. */
  async listMembers({ endpoint, local }: EndpointView): Promise<Observation<readonly Member[]>> {
    if (local !== undefined) return local.members;
    const list = await this.#prober.probe(endpoint, async (client, options) => {
      return (await client.cluster.memberList({ ...options, linearizable: false })).members;
    });
    // Learners reject the RPC.
    if ("missing" in list) {
      return valueOf(await this.#readReport(endpoint, { shouldRead: false }))?.members ?? list;
    }
    // etcd's gRPC proxy lists proxies, without IDs.
    const isProxy = list.value.every(({ ID }) => ID === 0n);
    return isProxy ? { missing: "the endpoint is a proxy; use a member's address" } : list;
  }

  /** Resolves to the reason why a linearizable read fails, or to undefined. Needs no permissions on keys. */
  async read(
    view: EndpointView,
    isProxyPossible: boolean,
    giveUp?: AbortSignal,
  ): Promise<string | undefined> {
    const { endpoint, local } = view;
    const status = valueOf(view.status);
    if (status === undefined || (status.isLearner && !status.isReadReplica)) return undefined;
    if (local !== undefined) return local.readError;
    if (status.leader === 0n) return EtcdErrors.noLeader.message;
    // MemberList keeps the probe out of the KV metrics, but proxies and etcd before 3.5 serve it locally.
    const needsRange = isProxyPossible || /^3\.[0-4]\./.test(status.version);
    const result = await this.#prober.probe(
      endpoint,
      async (client, options) => {
        try {
          if (needsRange) await client.kv.range({ key: "health", countOnly: true }, options);
          else await client.cluster.memberList({ ...options, linearizable: true });
        } catch (error) {
          // Permissions are checked after the quorum has confirmed the read.
          if (!hasStatus(error, EtcdErrors.permissionDenied)) throw error;
        }
      },
      giveUp,
    );
    if ("value" in result) return undefined;
    return giveUp?.aborted === true ? String(giveUp.reason) : result.missing;
  }

  /** The fallback to HTTP would send the password, and bypasses the session's check of the cluster, which this call triggers. */
  async #isForeign(endpoint: string, signal: AbortSignal): Promise<boolean> {
    if (this.#session.verifies?.(endpoint) !== true) return false;
    const isMismatch = (error: unknown): boolean => hasStatus(error, EtcdErrors.clusterIdMismatch);
    const result = this.#prober.probe(
      endpoint,
      (client, options) =>
        client
          .call(Health.check, { service: PROBE_SERVICE }, { ...options, withoutToken: true })
          .then(() => false, isMismatch),
      signal,
    );
    // A member that has had no quorum since it started responds only over HTTP.
    const limit = timeLimit(this.#session.flags.milliseconds("dial-timeout"));
    return (await Promise.race([result.then(valueOf), limit])) === true;
  }

  async #fallBack(endpoint: string, rpc: Promise<EndpointView>): Promise<EndpointView> {
    const report = await this.#readReport(endpoint, { shouldRead: true });
    const local = valueOf(report);
    const cannotServe = local !== undefined && (!local.isReady || local.readError !== undefined);
    if (cannotServe) return fromLocal(endpoint, local);
    const failure = "missing" in report ? report : undefined;
    if (
      failure !== undefined &&
      ["wrongPassword", "diskFull", "waiting"].includes(failure.kind ?? "")
    ) {
      return { endpoint, status: failure, about: undefined };
    }
    const view = await rpc;
    const { status } = view;
    if ("value" in status || status.advice !== undefined) return view;
    if (local !== undefined) {
      // The token may have been requested from a member that cannot issue one. The client now avoids that member.
      const retry = await this.#prober.requestStatus(endpoint);
      return "value" in retry.status ? retry : fromLocal(endpoint, local, retry.status);
    }
    if (failure?.kind === "silent") return { ...view, status: failure };
    if (failure?.kind === "unreachable") return view;
    const open = await readOpenEndpoints(this.#requester(endpoint));
    return open === undefined ? view : fromLocal(endpoint, open, status);
  }

  /** Reads a page that needs a user while auth is enabled. */
  readAsUser(endpoint: string, path: string): Promise<Observation<Page>> {
    const login = this.#loginFor(endpoint);
    const timeoutMs = this.#session.flags.milliseconds("command-timeout");
    const authorization = login && toAuthorization(login);
    return readPage(endpoint, path, { tls: this.#tls, timeoutMs, authorization });
  }

  #readReport(endpoint: string, query: ReportQuery): Promise<Observation<LocalView>> {
    return readLocalReport(this.#requester(endpoint), this.#loginFor(endpoint), query);
  }

  #loginFor(endpoint: string): Session["login"] {
    const { endpoints, login } = this.#session;
    const isSecure = (url: string): boolean => parseEndpoint(url, this.#tls !== undefined).isSecure;
    // A member may advertise a plaintext URL although the caller chose TLS.
    const isDowngrade =
      !isSecure(endpoint) && endpoints.some(isSecure) && !endpoints.includes(endpoint);
    return isDowngrade ? undefined : login;
  }

  #requester(endpoint: string): PageRequester {
    const timeoutMs = this.#session.flags.milliseconds("command-timeout");
    return (path, authorization) =>
      requestPage(endpoint, path, { tls: this.#tls, timeoutMs, authorization });
  }
}
