/** `put --ttl`: grants a lease for one key, and revokes it if the key was certainly not written. */
import {
  CallError,
  type CallOptions,
  type Client,
  isOutcomeUnknown,
  NoLeaderError,
  randomLeaseId,
  UnreachableError,
} from "@kvorum/client";
import { EtcdErrors, hasStatus, type PutRequest, PutResponse } from "@kvorum/proto";
import type { CommandContext } from "../../command.ts";
import { commandError, interruptedError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import type { Io } from "../../io/io.ts";
import { trapSignals } from "../../io/signals.ts";
import { backOff } from "../../keyspace/back-off.ts";
import { Output } from "../../printers/output.ts";
import type { ReportOf } from "../../report.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import type { Session } from "../../session/session.ts";
import { findOutcome } from "../shared/find-outcome.ts";

/** Rebuilds a lost response. No other client knows the lease, so a key that has it proves that the put was applied. */
async function findPut(
  { kv }: Client,
  { key, lease, prevKv }: PutRequest,
  options: CallOptions,
): Promise<PutResponse | undefined> {
  // A keys-only read would omit the lease.
  const { header, kvs } = await kv.range({ key }, options);
  if (kvs[0]?.lease !== lease) return undefined;
  const revision = kvs[0].modRevision;
  const before = prevKv ? await kv.range({ key, revision: revision - 1 }, options) : undefined;
  // A later put with --ignore-lease has hidden the version that this one replaced.
  if (before?.kvs[0]?.lease === lease) return undefined;
  return { header: header && { ...header, revision }, prevKv: before?.kvs[0] };
}

/** A revocation would only wait for another timeout. */
function isClusterDown(error: unknown): boolean {
  const cause = error instanceof CallError ? error.cause : undefined;
  return cause instanceof NoLeaderError || cause instanceof UnreachableError;
}

class KeyLease {
  readonly id = randomLeaseId();
  readonly #session: Session;
  readonly #io: Io;
  #ttl: number;

  constructor(session: Session, io: Io, ttl: number) {
    this.#session = session;
    this.#io = io;
    this.#ttl = ttl;
  }

  /** Resolves to the granted TTL. The grant is repeatable, because the client has chosen the ID. */
  async grant(): Promise<number> {
    const { lease } = this.#session.client;
    try {
      const { TTL } = await findOutcome<{ TTL: number }>(
        this.#session,
        (options) =>
          lease.grant({ ID: this.id, TTL: this.#ttl }, { ...options, retry: "repeatable" }),
        (client, options) => client.lease.keepAliveOnce(this.id, options),
      );
      this.#ttl = TTL;
      return TTL;
    } catch (error) {
      if (!(error instanceof CallError && error.isOutcomeUnknown)) throw error;
      // A failure needs no warning: the lease may not exist, has no keys, and expires.
      if (!isClusterDown(error)) await this.#revoke().catch(() => undefined);
      // The command's outcome is known, because the put was never sent.
      const { method, faults } = error;
      const cause = new CallError(error, { method, faults, isOutcomeUnknown: false }, error.cause);
      const text = `failed to grant lease (${formatError(error)}); the key was not written`;
      throw commandError(text, { cause });
    }
  }

  async put(request: PutRequest): Promise<PutResponse> {
    const leased = { ...request, lease: this.id };
    try {
      return await findOutcome(
        this.#session,
        (options) => this.#session.client.kv.put(leased, options),
        (client, options) => findPut(client, leased, options),
      );
    } catch (error) {
      // Even a lease without keys is kept, because the put may be applied just before the revocation.
      if (isOutcomeUnknown(error)) this.#warn("is kept, because revoking it could delete the key");
      else if (isClusterDown(error)) this.#warn("has no keys");
      else await this.revoke();
      throw error;
    }
  }

  /** Never rejects, so that the command reports the error that made the lease useless. */
  async revoke(): Promise<void> {
    try {
      await this.#revoke();
    } catch (error) {
      if (hasStatus(error, EtcdErrors.leaseNotFound)) return;
      this.#warn(`has no keys, but could not be revoked (${formatError(error)})`);
    }
  }

  async #revoke(): Promise<void> {
    const { client, call } = this.#session;
    await backOff(() => call((options) => client.lease.revoke(this.id, options)));
  }

  #warn(state: string): void {
    this.#io.err(
      `Warning: lease ${this.id.toString(16)} ${state}; it expires after its TTL of ${this.#ttl}s\n`,
    );
  }
}

export async function putWithTtl(
  { path, flags, io, session }: CommandContext,
  request: PutRequest,
): Promise<ReportOf<"put">> {
  const store = await session();
  const ttl = flags.number("ttl");
  const lease = new KeyLease(store, io, ttl);
  // An unsupported format or template must fail before anything is written.
  const report = { kind: "put", response: PutResponse.create(), lease: lease.id } as const;
  (await choosePrinter(path, flags, store.flags)).print(report, new Output());
  // A signal cancels no request, because that would make its outcome unknown. A second one ends the process.
  using trap = trapSignals(["SIGINT", "SIGTERM", "SIGHUP"]);
  void trap.interrupted.then(() => trap.release());
  const granted = await lease.grant();
  if (trap.signal.aborted) {
    await lease.revoke();
    throw interruptedError("interrupted; the key was not written");
  }
  const response = await lease.put(request);
  if (granted > ttl) io.err(`Warning: the TTL is ${granted}s, which is the cluster's minimum\n`);
  return { ...report, response };
}
