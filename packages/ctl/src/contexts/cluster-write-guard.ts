/**
 * Blocks writes to the cluster of a read-only context when the client's endpoints come from another source, such as
 * --endpoints. Each endpoint is checked just before its first write, so reads and unused endpoints cost nothing.
 */
import type { Client, ClientOptions, Identity } from "@kvorum/client";
import { isMutation } from "@kvorum/proto";
import { commandError, CtlError } from "../ctl-error.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { type ClusterMatch, ContextCluster, type Target } from "./context-cluster.ts";
import type { Context } from "./context-file.ts";
import { Probe } from "./probe.ts";
import { readOnlyError, type WriteGuard } from "./read-only.ts";

export interface ProtectedContexts {
  readonly readOnly: readonly Context[];
  /** A writable context that the user named explicitly. It permits writes to its own cluster. */
  readonly permitted?: Context | undefined;
}

function sameClusterError({ name }: Context, endpoint: string): CtlError {
  const reason = `context ${name} is read-only, and ${endpoint} has the same cluster ID`;
  return commandError(`${reason}, so nothing was changed; use --allow-changes to override`);
}

export class ClusterWriteGuard implements WriteGuard {
  readonly #readOnly: readonly ContextCluster[];
  readonly #permitted: ContextCluster | undefined;
  readonly #options: ClientOptions;
  readonly #io: Io;
  readonly #timeoutMs: number;
  readonly #checks = new Map<string, Promise<void>>();
  #hasWarned = false;

  /** `options` are the options of the guarded client. */
  constructor(contexts: ProtectedContexts, options: ClientOptions, flags: FlagValues, io: Io) {
    const toCluster = (context: Context): ContextCluster => new ContextCluster(context, flags, io);
    this.#readOnly = contexts.readOnly.map(toCluster);
    this.#permitted = contexts.permitted && toCluster(contexts.permitted);
    this.#options = options;
    this.#io = io;
    this.#timeoutMs = flags.milliseconds("command-timeout");
  }

  readonly guard: ClientOptions["guard"] = (method, request) =>
    isMutation(method, request) ? (endpoint) => this.#check(endpoint) : undefined;

  async checkWritable(client: Client): Promise<void> {
    const { endpoints } = client;
    const listed = endpoints.find((endpoint) =>
      this.#readOnly.some((cluster) => cluster.hasEndpoint(endpoint)),
    );
    if (listed !== undefined) await this.#check(listed);
    const { endpoint } = await client.cluster.identify({ timeoutMs: this.#timeoutMs });
    await this.#check(endpoint);
  }

  close(): void {
    for (const cluster of [...this.#readOnly, this.#permitted]) cluster?.close();
  }

  #check(endpoint: string): Promise<void> {
    return this.#checks.getOrInsertComputed(endpoint, () =>
      this.#verifyEndpoint(endpoint).catch((error: unknown) => {
        // Keep a refusal to write cached, but probe an endpoint again if it did not respond.
        if (!(error instanceof CtlError)) this.#checks.delete(endpoint);
        throw error;
      }),
    );
  }

  async #verifyEndpoint(endpoint: string): Promise<void> {
    using probe = new Probe(this.#options, endpoint, { waitsForMember: true });
    let identity: Promise<Identity> | undefined;
    const target: Target = { probe, identity: () => (identity ??= this.#identify(probe)) };
    for (const cluster of this.#readOnly) {
      const match = await cluster.matches(target);
      if (match === "unknown") this.#warn(cluster.context, endpoint);
      if (match === "no" || match === "unknown") continue;
      if (await this.#isPermitted(target, match)) return;
      if (cluster.hasEndpoint(endpoint)) throw readOnlyError(cluster.context.name);
      throw sameClusterError(cluster.context, endpoint);
    }
  }

  /** Reports whether the target matches the writable context at least as certainly as it matches the read-only one. */
  async #isPermitted(target: Target, readOnly: ClusterMatch): Promise<boolean> {
    const match = await this.#permitted?.matches(target);
    return match === "yes" || match === readOnly;
  }

  async #identify(probe: Probe): Promise<Identity> {
    const identity = await probe.identify(this.#timeoutMs).catch(() => undefined);
    if (identity !== undefined && identity.clusterId !== 0n) return identity;
    const fromStatus = await probe.identifyByStatus(this.#timeoutMs);
    if (fromStatus !== undefined) return fromStatus;
    const reason = `${probe.endpoint} reports no cluster ID, so it may belong to a read-only context`;
    throw commandError(`${reason}; use --allow-changes to override`);
  }

  #warn({ name }: Context, endpoint: string): void {
    if (this.#hasWarned || !this.#io.stderrIsTTY) return;
    this.#hasWarned = true;
    this.#io.err(
      `read-only context ${name} has never responded; assuming that ${endpoint} belongs to another cluster\n`,
    );
  }
}
