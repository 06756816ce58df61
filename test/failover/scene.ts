/** A cluster with one kind of auth, in which one member can be put into each state of the failover matrix. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import * as currentLibrary from "@kvorum/client";
import type { Client, ClientOptions } from "@kvorum/client";
import { Auth } from "@kvorum/proto";
import { Cluster } from "../harness/cluster.ts";
import { ClusterCertificates } from "../harness/cluster-certificates.ts";
import { Ctl } from "../harness/ctl.ts";
import { type LinkRelay, startLinkRelay } from "../harness/link-relay.ts";
import type { Member } from "../harness/member.ts";
import { launcher, type ServerKind } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { PeerNetwork } from "../migration/peer-network.ts";
import { type Frontend, MEMBER_HOSTS, TOPOLOGIES, type Topology } from "./topologies.ts";

export const AUTH_KINDS = ["certificate", "password", "JWT"] as const;
export type AuthKind = (typeof AUTH_KINDS)[number] | "no";

/** The exports of `@kvorum/client` that every release from 0.6.0 on has. */
export type Library = Pick<
  typeof currentLibrary,
  "createClient" | "isOutcomeUnknown" | "passwordToken"
>;

const ROOT = { name: "root", password: "secret" };

export class Scene {
  readonly cluster: Cluster;
  readonly network = new PeerNetwork();
  readonly #t: TestContext;
  readonly #certificates: ClusterCertificates | undefined;
  readonly #relays = new Map<Member, LinkRelay>();
  readonly #usesPassword: boolean;
  #frontend: Frontend | undefined;
  #admin: Client | undefined;

  private constructor(t: TestContext, cluster: Cluster, auth: AuthKind) {
    this.#t = t;
    this.cluster = cluster;
    this.#certificates = auth === "certificate" ? new ClusterCertificates(cluster.dir) : undefined;
    this.#usesPassword = auth === "password" || auth === "JWT";
    if (auth !== "JWT") return;
    const key = join(cluster.dir, "jwt-key");
    writeFileSync(key, "a secret that all members of this test share");
    // Tokens expire while streams are open.
    for (const { flags } of cluster.members) {
      flags["auth-token"] = `jwt,sign-method=HS256,priv-key=${key},ttl=5s`;
    }
  }

  static async start(
    t: TestContext,
    auth: AuthKind,
    kind: ServerKind = "kvorum",
    size = 3,
    flags: Readonly<Record<string, string>> = {},
  ): Promise<Scene> {
    const cluster = await Cluster.create({
      size,
      kind,
      flags: { "bcrypt-cost": "4", "max-learners": "2", ...flags },
    });
    const scene = new Scene(t, cluster, auth);
    t.after(() => {
      scene.network.close();
      return cluster.dispose();
    });
    await scene.network.attach(cluster);
    for (const member of cluster.members) await scene.#prepare(member);
    await cluster.startAll();
    if (auth === "no") return scene;
    const { admin } = scene;
    await admin.call(Auth.userAdd, ROOT);
    await admin.call(Auth.roleAdd, { name: "root" });
    await admin.call(Auth.userGrantRole, { user: "root", role: "root" });
    await admin.call(Auth.authEnable, {});
    return scene;
  }

  /** A client that bypasses the relays. It only sets the scene, so it outwaits a busy host. */
  get admin(): Client {
    this.#admin ??= this.#createClient({
      endpoints: this.cluster.endpoints.split(","),
      commandTimeoutMs: 20_000,
    });
    return this.#admin;
  }

  async idOf({ endpoint }: Member): Promise<bigint> {
    return (await this.admin.maintenance.status(endpoint)).header!.memberId;
  }

  /** Waits until the members agree on a leader among themselves. */
  leaderOf(members: readonly Member[]): Promise<Member> {
    return waitFor(async () => {
      const statuses = await Promise.all(
        members.map(({ endpoint }) => this.admin.maintenance.status(endpoint)),
      );
      const isLeader = (id: bigint): boolean => statuses.every(({ leader }) => leader === id);
      return members[statuses.findIndex(({ header }) => isLeader(header!.memberId))];
    }, "a leader");
  }

  /** Waits until each voter has been connected for long enough to accept membership changes. */
  async settle(): Promise<void> {
    for (const { endpoint, flags } of this.cluster.members) {
      const request = { peerURLs: [flags["initial-advertise-peer-urls"]!] };
      const add = (): Promise<unknown> =>
        this.admin.cluster.memberAdd(request, { endpoint }).catch(String);
      await waitFor(async () => /already exists/.test(String(await add())), "a settled cluster", {
        intervalMs: 250,
      });
    }
  }

  async addLearner(): Promise<Member> {
    const { flags } = this.cluster.member(0);
    const learner = await this.cluster.newMember("learner");
    await this.admin.cluster.memberAdd({ peerURLs: [learner.peerUrl], isLearner: true });
    learner.flags["initial-cluster"] += `,${flags["initial-cluster"]}`;
    learner.flags["initial-cluster-state"] = "existing";
    learner.flags["auth-token"] = flags["auth-token"] ?? "simple";
    await this.#prepare(learner);
    await learner.start();
    return learner;
  }

  /** Silently drops what the member and its clients send to each other. */
  dropClientTraffic(member: Member): void {
    this.#relays.get(member)!.reshape({ roundTripMs: 3_600_000 });
  }

  limitClientTraffic(bitsPerSecond: number): void {
    for (const relay of this.#relays.values()) relay.reshape({ roundTripMs: 0, bitsPerSecond });
  }

  /** Makes later clients and commands reach the members through this topology, beginning with `first`. */
  async useTopology(topology: Topology, first: Member): Promise<void> {
    this.#frontend = await TOPOLOGIES[topology](this.#t, this.#ports(first), this.#certificates);
  }

  /** Returns a client of all members that begins with `first`. Its default timeout is kvorumctl's. */
  connect(first: Member, options: Partial<ClientOptions> = {}, library?: Library): Client {
    const endpoints = this.#endpoints(first);
    return this.#createClient({ endpoints, balancing: "ordered", ...options }, library);
  }

  /** Returns kvorumctl with its default timeouts. */
  ctl(first: Member): Ctl {
    const files = this.#certificates;
    const flags = files
      ? [`--cacert=${files.caFile}`, `--cert=${files.root.certFile}`, `--key=${files.root.keyFile}`]
      : [];
    if (this.#usesPassword) flags.push(`--user=${ROOT.name}:${ROOT.password}`);
    const command = launcher("kvorumctl").toSpliced(1, 0, ...(this.#frontend?.nodeFlags ?? []));
    return new Ctl("kvorumctl", [...command, ...flags], this.#endpoints(first).join());
  }

  #ports(first: Member): number[] {
    return [...new Set([first, ...this.cluster.members])].map(
      (member) => this.#relays.get(member)!.port,
    );
  }

  #endpoints(first: Member): readonly string[] {
    return this.#frontend?.endpoints ?? this.#ports(first).map((port) => `127.0.0.1:${port}`);
  }

  #createClient(
    options: ClientOptions,
    { createClient, passwordToken }: Library = currentLibrary,
  ): Client {
    const tls = this.#certificates?.rootTls();
    const authToken = this.#usesPassword
      ? (own: Client) => passwordToken(own, ROOT, 5000)
      : undefined;
    const client = createClient({ tls, authToken, commandTimeoutMs: 5000, ...options });
    this.#t.after(() => client.close());
    return client;
  }

  async #prepare(member: Member): Promise<void> {
    const relay = await startLinkRelay(
      { host: "127.0.0.1", port: member.clientPort },
      { roundTripMs: 0 },
    );
    this.#t.after(() => relay.close());
    this.#relays.set(member, relay);
    const certificates = this.#certificates;
    const scheme = certificates ? "https" : "http";
    member.flags["listen-client-urls"] = `${scheme}://${member.endpoint}`;
    member.flags["advertise-client-urls"] = `${scheme}://127.0.0.1:${relay.port}`;
    if (certificates === undefined) return;
    // The peer relays must read the sender's ID, so only the client port has TLS.
    const tls = certificates.memberFlags(
      certificates.ca.issueFiles(this.cluster.dir, member.name, { hosts: MEMBER_HOSTS }),
    );
    for (const [name, value] of Object.entries(tls)) {
      if (!name.startsWith("peer-")) member.flags[name] = value;
    }
  }
}
