/** Updates every saved context when a command removes a member, or says which endpoint a context has lost. */
import type { Client, ClientOptions } from "@kvorum/client";
import type { Member } from "@kvorum/proto";
import { isTlsEnabled } from "../connection/client-options.ts";
import type { FlagValues } from "../grammar/flag-values.ts";
import type { Io } from "../io/io.ts";
import { hasAddress, isLocal } from "./address.ts";
import { contextEndpoints, withContextConnectionFlags } from "./choose-context.ts";
import type { Context } from "./context-file.ts";
import { learnEndpoints, type Listing } from "./learn-endpoints.ts";
import { readRecord, writeRecord } from "./member-record.ts";

export class RemovalNotice {
  readonly #contexts: readonly Context[];
  readonly #flags: FlagValues;
  readonly #io: Io;
  /** The member behind each endpoint of the command. No member advertises the address of a tunnel. */
  readonly #responders = new Map<string, bigint>();
  readonly #removed = new Set<bigint>();
  #quiet: Client | undefined;
  #previous: (Listing & { readonly clusterId: string }) | undefined;

  constructor(contexts: readonly Context[], flags: FlagValues, io: Io) {
    this.#contexts = contexts;
    this.#flags = flags;
    this.#io = io;
  }

  /** Reads the members before the change. `quiet` asks the other endpoints, and must not report one that is down. */
  start(client: Client, quiet: Client, timeoutMs: number): void {
    const options = { linearizable: false, hasLeader: true, timeoutMs };
    this.#quiet = quiet;
    void Promise.allSettled([
      client.cluster.memberList(options),
      ...client.endpoints
        .slice(1)
        .map((endpoint) => quiet.cluster.memberList({ ...options, endpoint })),
    ]);
  }

  close(): void {
    this.#quiet?.close();
  }

  readonly onMembers: NonNullable<ClientOptions["onMembers"]> = ({ header, members }, endpoint) => {
    if (header === undefined) return;
    const before = this.#previous;
    const clusterId = header.clusterId.toString(16);
    const after = { members, endpoint, memberId: header.memberId, clusterId };
    this.#responders.set(endpoint, header.memberId);
    this.#previous = after;
    if (before?.clusterId !== clusterId) return;
    for (const member of before.members) {
      if (members.some(({ ID }) => ID === member.ID) || this.#removed.has(member.ID)) continue;
      this.#removed.add(member.ID);
      for (const context of this.#contexts) this.#update(context, member, { before, after });
    }
  };

  #update(
    context: Context,
    removed: Member,
    { before, after }: { before: Listing; after: Listing & { readonly clusterId: string } },
  ): void {
    const { env } = this.#io;
    const { clusterId } = after;
    const given = contextEndpoints(context).map((endpoint) => endpoint.trim());
    const record = readRecord(env, context);
    if (record !== undefined && record.clusterId !== clusterId) return;
    const lost = (record?.endpoints ?? given).filter((url) => this.#ledTo(url, removed, before));
    if (lost.length === 0) return;
    const hasTls = isTlsEnabled(withContextConnectionFlags(this.#flags, context));
    const hasLearned =
      record !== undefined ||
      learnEndpoints({ given, hasTls, hasLearned: false }, before) !== undefined;
    const endpoints = learnEndpoints({ given, hasTls, hasLearned }, after) ?? [];
    const canLearn = endpoints.length > 0;
    const updated = { ...record, clusterId, endpoints, learnedAt: Date.now() };
    if (canLearn && writeRecord(env, context, updated)) return;
    const cause = canLearn ? "cannot be saved" : "cannot learn the other members";
    const isIndirect = lost.every((url) => !hasAddress(removed.clientURLs, url));
    const condition = isIndirect ? "unless that is a load balancer, " : "";
    this.#io.err(
      `Warning: context ${context.name} reached the removed member at ${lost.join(",")}, and ${cause}; ` +
        `${condition}add the context again with the endpoints of the remaining members\n`,
    );
  }

  #ledTo(endpoint: string, removed: Member, { members }: Listing): boolean {
    const advertisers = members.filter(({ clientURLs }) => hasAddress(clientURLs, endpoint));
    if (!isLocal(endpoint) && advertisers.length > 1) return false;
    const responder = this.#responders.get(endpoint);
    if (responder !== undefined) return responder === removed.ID;
    // A remote member's loopback URL says nothing about this host's.
    if (isLocal(endpoint) && ![...this.#responders.keys()].some(isLocal)) return false;
    return advertisers.length === 1 && advertisers[0] === removed;
  }
}
