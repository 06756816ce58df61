/** Keeps a context's record of its cluster's members current, with requests that run beside the command's own. */
import type { Client, ClientOptions } from "@kvorum/client";
import { isRestoredTerm } from "@kvorum/proto";
import { contextEndpoints } from "./choose-context.ts";
import { type CheckOptions, ClusterCheck, RECORD_VALID_MS } from "./cluster-check.ts";
import type { Context } from "./context-file.ts";
import { learnEndpoints } from "./learn-endpoints.ts";
import { type MemberRecord, readRecord, removeRecord, writeRecord } from "./member-record.ts";

/** The interval at which a command that keeps running, such as `watch` or a shell, reads the member list. */
const REFRESH_INTERVAL_MS = 10_000;
const FORMER_IDS_MAX = 8;

export class MemberFollower {
  readonly #context: Context;
  readonly #env: NodeJS.ProcessEnv;
  readonly #settings: CheckOptions;
  #record: MemberRecord | undefined;
  #check: ClusterCheck | undefined;
  #checksClusterId: boolean | undefined;
  #assigned: { readonly client: Client; endpoints: string } | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    context: Context,
    env: NodeJS.ProcessEnv,
    settings: Omit<CheckOptions, "name" | "given">,
  ) {
    this.#context = context;
    this.#env = env;
    const given = [...new Set(contextEndpoints(context).map((endpoint) => endpoint.trim()))];
    this.#settings = { ...settings, name: context.name, given };
    this.#adopt(readRecord(env, context));
    this.#checksClusterId = this.#record?.checksClusterId;
  }

  /** The endpoints that lead to members. */
  get endpoints(): readonly string[] {
    return this.#record?.endpoints ?? this.#settings.given;
  }

  /** The context's own endpoints remain a last resort, because a member may return to one. */
  get candidates(): readonly string[] {
    return [...new Set([...this.endpoints, ...this.#settings.given])];
  }

  /** Undefined unless the context knows several addresses. With only one, its cluster is whichever responds there. */
  get check(): ClusterCheck | undefined {
    return this.#check;
  }

  /** False once the command has redirected the client. */
  get isIntact(): boolean {
    return this.#assigned?.client.endpoints.join() === this.#assigned?.endpoints;
  }

  /** Also receives the lists that the command requests, so the record precedes the removal of the last known member. */
  readonly onMembers: NonNullable<ClientOptions["onMembers"]> = ({ header, members }, endpoint) => {
    if (!header?.clusterId || (this.#check && header.clusterId !== this.#check.id)) return;
    const { given, options } = this.#settings;
    const previous = this.#record;
    const clusterId = header.clusterId.toString(16);
    const hasLearned =
      previous !== undefined && (previous.clusterId === clusterId || this.#check !== undefined);
    const endpoints = learnEndpoints(
      { given, hasTls: options.tls !== undefined, hasLearned },
      { members, endpoint, memberId: header.memberId },
    );
    if (endpoints?.length === 0) return;
    const checksClusterId = this.#checksClusterId;
    const restore = noteRestore(previous, clusterId, header.raftTerm);
    const record = endpoints && {
      clusterId,
      endpoints,
      checksClusterId,
      restore,
      learnedAt: Date.now(),
    };
    this.#save(record);
    this.#check?.observe(endpoint, header.clusterId);
    this.#extendClient();
  };

  /** With `updatesClient`, the client moves to the members that join while it runs, unless the command has redirected it. */
  start(client: Client, updatesClient: boolean): void {
    if (updatesClient) this.#assigned = { client, endpoints: client.endpoints.join() };
    void this.#refresh(client);
    this.#timer = setInterval(() => {
      this.#check?.expire();
      void this.#refresh(client);
    }, REFRESH_INTERVAL_MS).unref();
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** A serializable read is answered before the command's own call. It requires a leader, which a removed member lacks. */
  async #refresh({ cluster }: Client): Promise<void> {
    const { timeoutMs } = this.#settings;
    const askServer = async (): Promise<void> => {
      if (this.#check === undefined) return;
      if (this.#checksClusterId !== undefined && !this.#isAging()) return;
      const { clusterId, isChecked } = await cluster.readClusterId({ timeoutMs });
      if (this.#record?.clusterId !== clusterId.toString(16)) return;
      if (isChecked === this.#checksClusterId) return;
      this.#checksClusterId = isChecked;
      this.#save({ ...this.#record, checksClusterId: isChecked });
    };
    // The command reports a cluster that does not respond.
    await Promise.allSettled([
      askServer(),
      cluster.memberList({ linearizable: false, hasLeader: true, timeoutMs }),
    ]);
  }

  #save(record: MemberRecord | undefined): void {
    const needsRenewal = this.#check !== undefined && this.#isAging();
    if (describe(record) === describe(this.#record) && !needsRenewal) return;
    this.#adopt(record);
    if (record === undefined) removeRecord(this.#env, this.#context);
    else writeRecord(this.#env, this.#context, record);
  }

  /** Only adds endpoints, so that no call or stream loses its connection. */
  #extendClient(): void {
    const assigned = this.#assigned;
    if (assigned === undefined || assigned.client.isClosed || !this.isIntact) return;
    const { client } = assigned;
    const added = this.endpoints.filter((endpoint) => !client.endpoints.includes(endpoint));
    if (added.length === 0) return;
    client.setEndpoints([...client.endpoints, ...added]);
    assigned.endpoints = client.endpoints.join();
  }

  #isAging(): boolean {
    return Math.abs(Date.now() - (this.#record?.learnedAt ?? 0)) > RECORD_VALID_MS / 2;
  }

  #adopt(record: MemberRecord | undefined): void {
    this.#record = record;
    if (record === undefined || this.candidates.length === 1) this.#check = undefined;
    else if (this.#check === undefined) this.#check = new ClusterCheck(record, this.#settings);
    else this.#check.record = record;
  }
}

function noteRestore(
  previous: MemberRecord | undefined,
  clusterId: string,
  term: number,
): MemberRecord["restore"] {
  if (previous === undefined || previous.clusterId === clusterId) return previous?.restore;
  const formerIds = [...(previous.restore?.formerIds ?? []), previous.clusterId];
  return isRestoredTerm(term) ? { term, formerIds: formerIds.slice(-FORMER_IDS_MAX) } : undefined;
}

function describe(record: MemberRecord | undefined): string {
  return [record?.clusterId, record?.checksClusterId, record?.endpoints].join();
}
