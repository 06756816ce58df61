/** A cluster that begins as real etcd, and the steps with which an operator moves it to Kvorum and back. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import http from "node:http";
import https from "node:https";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import { type Client, createClient } from "@kvorum/client";
import { type EtcdBehavior, hasEtcdBehavior } from "@kvorum/proto";

import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { etcdRelease, goTools } from "../harness/go-tools.ts";
import type { Member } from "../harness/member.ts";
import { launcher, type ServerKind } from "../harness/server-kind.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { deploy, type Deployment, readTls } from "../soak/deployment.ts";
import { Unavailable } from "./past/releases.ts";

const TOOLS = { "3.5.21": "etcd35", "3.5": "etcd-3.5", "3.6": "etcd-3.6", "3.7": "etcd" } as const;
/** A minor version stands for the recent patch release in `test/clients`. Other releases are built on demand. */
export type EtcdVersion = keyof typeof TOOLS | `3.${number}.${number}`;
/** The releases that Kvorum can vote beside, whatever the cluster uses. */
export const ETCD_VERSIONS = ["3.5", "3.6", "3.7"] as const;

export const LONG_WAIT = { timeoutMs: 60_000, intervalMs: 200 };
/** Kvorum's refusal to start is fatal too, so that level counts only with a Go file as the caller. */
const CRASH = /^panic: |^\{"level":"(panic|fatal)","ts":"[^"]*","caller":"[^"]*\.go:/;

export function behaves(version: EtcdVersion, behavior: EtcdBehavior): boolean {
  return ETCD_VERSIONS.some((minor) => minor === version) || hasEtcdBehavior(version, behavior);
}

async function build(
  version: EtcdVersion,
): Promise<{ skip: string } | { skip: false; path: string }> {
  const tool = version in TOOLS ? TOOLS[version as keyof typeof TOOLS] : undefined;
  const tools = await (tool === undefined ? etcdRelease(version) : goTools(tool));
  return tools.skip === false ? { skip: false, path: Object.values(tools.path)[0]! } : tools;
}

/** Builds the release. Returns why it is unavailable, or false. */
export async function findSkipReason(version: EtcdVersion): Promise<string | false> {
  return (await build(version)).skip;
}

async function findCommand(version: EtcdVersion): Promise<string[]> {
  const built = await build(version);
  if (built.skip !== false) throw new Unavailable(built.skip);
  return [built.path];
}

export interface MixedClusterOptions {
  /** Starts etcd, in place of `version`. */
  readonly command?: readonly string[];
  readonly version?: EtcdVersion;
  /** Three members with mTLS and auth. */
  readonly isSecure?: boolean;
  /** False disables auth again in a secure cluster. */
  readonly hasAuth?: boolean;
  readonly size?: number;
  readonly flags?: Readonly<Record<string, string>>;
  /** How long any step may take. */
  readonly timeoutMs?: number;
  /** Called before the members start. */
  readonly prepare?: (cluster: Cluster) => Promise<void>;
}

export class MixedCluster {
  readonly cluster: Cluster;
  /** The command of the etcd members, which an upgrade changes. */
  etcd: readonly string[];
  /** Undefined without TLS. */
  readonly deployment: Deployment | undefined;
  /** The members in the order of their start, without those that were removed. */
  readonly members: Member[];
  readonly wait = { ...LONG_WAIT };
  readonly #clients = new Map<Member, Client>();

  private constructor(cluster: Cluster, etcd: readonly string[], deployment?: Deployment) {
    this.cluster = cluster;
    this.etcd = etcd;
    this.deployment = deployment;
    this.members = [...cluster.members];
  }

  static async start(options: MixedClusterOptions = {}): Promise<MixedCluster> {
    const { version = "3.7", isSecure = false, size = 3, flags = {}, prepare } = options;
    const command = options.command ?? (await findCommand(version));
    if (isSecure) {
      const deployment = await deploy(flags, {
        kind: "etcd",
        command,
        appPrefix: "/app/",
        ...(prepare && { prepare }),
      });
      if (options.hasAuth === false) await deployment.ctl.out("auth", "disable");
      return new MixedCluster(deployment.cluster, command, deployment);
    }
    const cluster = await Cluster.create({ size, kind: "etcd", command, flags });
    await prepare?.(cluster);
    await cluster.startAll();
    return new MixedCluster(cluster, command);
  }

  url(member: Member): string {
    return member.flags["advertise-client-urls"]!;
  }

  get running(): Member[] {
    return this.members.filter(({ running }) => running);
  }

  kindOf(member: Member): ServerKind {
    return member.command[0] === this.etcd[0] ? "etcd" : "kvorum";
  }

  /** kvorumctl as root. */
  ctl(...members: Member[]): Ctl {
    const endpoints = (members.length > 0 ? members : this.running)
      .map((member) => this.url(member))
      .join();
    return this.deployment?.ctl.withEndpoints(endpoints) ?? kvorumctl(endpoints);
  }

  /** A client of this member only, as root. */
  client(member: Member): Client {
    const { deployment } = this;
    const tls = deployment && readTls(deployment.caFile, deployment.rootFiles);
    const client =
      this.#clients.get(member) ??
      createClient({ endpoints: [this.url(member)], tls, commandTimeoutMs: 30_000 });
    this.#clients.set(member, client);
    return client;
  }

  /** New clients connect at once, while the old ones would back off after a restart. */
  closeClients(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  async clusterVersion(member: Member): Promise<string> {
    const { deployment } = this;
    const tls = deployment && readTls(deployment.caFile, deployment.rootFiles);
    const request = (tls ? https : http).get(`${this.url(member)}/version`, {
      ...tls,
      agent: false,
    });
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    return ((await json(response)) as { etcdcluster: string }).etcdcluster;
  }

  status(member: Member) {
    return this.client(member).maintenance.status(this.url(member), { timeoutMs: 3000 });
  }

  async idOf(member: Member): Promise<bigint> {
    return (await waitFor(() => this.status(member), `the status of ${member.name}`, this.wait))
      .header!.memberId;
  }

  leader(): Promise<Member> {
    const find = async (member: Member): Promise<Member> => {
      const { header, leader } = await this.status(member);
      assert.equal(header!.memberId, leader);
      return member;
    };
    return waitFor(() => Promise.any(this.running.map(find)), "a leader", this.wait);
  }

  async moveLeader(target: Member): Promise<void> {
    const id = await this.idOf(target);
    const move = async (): Promise<boolean> => {
      const leader = await this.leader();
      if (leader !== target) await this.client(leader).maintenance.moveLeader(this.url(leader), id);
      return leader === target;
    };
    await waitFor(move, `${target.name} to lead`, this.wait);
  }

  /** Selects the product for the member's next start. Its flags stay the same. */
  setKind(member: Member, kind: ServerKind): void {
    member.command = kind === "etcd" ? this.etcd : launcher("kvorum");
    delete member.env["ETCD_ADOPT_ALL_AT_ONCE"];
    if (kind === "etcd") delete member.env["ETCD_ADOPT_ETCD_DATA"];
    else member.env["ETCD_ADOPT_ETCD_DATA"] = "true";
  }

  /** Restarts an etcd member as Kvorum. */
  async adopt(member: Member): Promise<void> {
    this.checkNoCrash();
    if (member.running) await member.stop();
    this.setKind(member, "kvorum");
    member.spawn();
    await member.ready(this.wait.timeoutMs);
  }

  /** Restarts an etcd member as Kvorum with `--adopt-all-at-once`, and does not wait for it. */
  async beginAdoption(member: Member): Promise<void> {
    if (member.running) await member.stop();
    this.setKind(member, "kvorum");
    member.env["ETCD_ADOPT_ALL_AT_ONCE"] = "true";
    member.spawn();
  }

  /** Takes the stopped route. */
  async adoptTogether(members: readonly Member[]): Promise<void> {
    await Promise.all(members.map((member) => this.beginAdoption(member)));
    await Promise.all(this.running.map((member) => member.ready(this.wait.timeoutMs)));
    this.closeClients();
  }

  /** Removes the member, and adds an empty one at its addresses. */
  async replace(member: Member, kind: ServerKind): Promise<void> {
    this.checkNoCrash();
    const id = await this.idOf(member);
    await member.stop();
    const { cluster } = this.client(this.running[0]!);
    const isRemoved = async () =>
      (await cluster.memberList()).members.every(({ ID }) => ID !== id) ||
      void (await cluster.memberRemove(id));
    await waitFor(isRemoved, `the removal of ${member.name}`, this.wait);
    await this.join(member, kind);
  }

  /** Empties a stopped member, adds it as a learner, and promotes it. */
  async join(member: Member, kind: ServerKind): Promise<void> {
    const { cluster } = this.client(this.running[0]!);
    const peerURLs = [member.flags["initial-advertise-peer-urls"]!];
    const list = async () => (await cluster.memberList()).members;
    member.wipe();
    const findLearner = async () =>
      (await list()).find(({ peerURLs: [url] }) => url === peerURLs[0]) ??
      void (await cluster.memberAdd({ peerURLs, isLearner: true }));
    const { ID } = await waitFor(findLearner, `the addition of ${member.name}`, this.wait);
    member.flags["initial-cluster"] = (await list())
      .map(({ name, peerURLs: [url] }) => `${name || member.name}=${url}`)
      .join();
    member.flags["initial-cluster-state"] = "existing";
    this.setKind(member, kind);
    member.spawn();
    await member.ready(this.wait.timeoutMs);
    const promote = async (): Promise<boolean> => {
      if ((await list()).some((known) => known.ID === ID && !known.isLearner)) return true;
      await this.client(await this.leader()).cluster.memberPromote(ID);
      return false;
    };
    await waitFor(promote, `the promotion of ${member.name}`, this.wait);
  }

  /** Returns a member that has neither been added nor started. */
  async newMember(name: string): Promise<Member> {
    const member = await this.cluster.newMember(name);
    for (const [flag, value] of Object.entries(member.flags)) {
      if (flag.startsWith("initial-cluster")) delete member.flags[flag];
      else if (this.deployment !== undefined) member.flags[flag] = value.replace("http:", "https:");
    }
    return member;
  }

  /** Returns a member with `--shadow`, which has not been started. */
  async newShadow(flags: Readonly<Record<string, string>> = {}): Promise<Member> {
    const shadow = await this.newMember("shadow");
    Object.assign(
      shadow.flags,
      { shadow: this.running.map((member) => this.url(member)).join() },
      flags,
    );
    shadow.command = launcher("kvorum");
    return shadow;
  }

  async startShadow(flags: Readonly<Record<string, string>> = {}): Promise<Member> {
    const shadow = await this.newShadow(flags);
    shadow.spawn();
    await shadow.ready(this.wait.timeoutMs);
    this.members.push(shadow);
    return shadow;
  }

  async removeShadow(shadow: Member): Promise<void> {
    await this.ctl(shadow).out("migrate", "remove-shadow");
    assert.equal((await shadow.exited()).code, 0);
    this.members.splice(this.members.indexOf(shadow), 1);
  }

  /** Waits until `migrate status` succeeds, as the manual tells an operator to. Resolves to the phase. */
  waitUntilHealthy(): Promise<string> {
    const read = async () => (await this.ctl().json<{ phase: string }>("migrate", "status")).phase;
    return waitFor(read, "migrate status to succeed", this.wait);
  }

  /** Compares the running members' HashKV. */
  async checkHashes(): Promise<void> {
    // etcd applies no writes while it hashes. With a large database out of the page cache, a lease would expire.
    for (const { dataDir } of this.running.filter((member) => this.kindOf(member) === "etcd")) {
      await finished(
        createReadStream(join(dataDir, "member/snap/db"), { highWaterMark: 1 << 20 }).resume(),
      );
    }
    const compare = async (): Promise<boolean> => {
      const members = this.running;
      const statuses = await Promise.all(members.map((member) => this.status(member)));
      const revision = Math.max(...statuses.map(({ header }) => header!.revision));
      const hashes = await Promise.all(
        members.map((member) =>
          this.client(member).maintenance.hashKV(this.url(member), revision, this.wait),
        ),
      );
      if (new Set(hashes.map(({ compactRevision }) => compactRevision)).size > 1) return false;
      if (new Set(hashes.map(({ hash }) => hash)).size === 1) return true;
      const found = members.map(
        (member, i) => `${member.name} (${this.kindOf(member)}): ${hashes[i]!.hash}`,
      );
      throw new PermanentError(`the hashes differ at revision ${revision}: ${found.join(", ")}`);
    };
    await waitFor(compare, "comparable hashes", this.wait);
    this.checkNoCrash();
  }

  checkNoCrash(): void {
    for (const member of this.cluster.members) {
      assert.ok(
        !member.log.some((line) => CRASH.test(line)),
        `${member.name} has crashed:\n${member.logTail(60)}`,
      );
    }
  }

  async dispose(): Promise<void> {
    const { root, app } = this.deployment ?? {};
    for (const client of [root, app, ...this.#clients.values()]) client?.close();
    await this.cluster.dispose();
  }
}

/** Runs a test on a new cluster, and adds the members' logs to a failure. */
export async function withCluster(
  options: MixedClusterOptions,
  run: (mixed: MixedCluster) => Promise<void>,
): Promise<void> {
  const mixed = await MixedCluster.start(options);
  mixed.wait.timeoutMs = options.timeoutMs ?? LONG_WAIT.timeoutMs;
  try {
    await run(mixed);
    mixed.checkNoCrash();
  } catch (error) {
    console.error(mixed.cluster.logs(15));
    throw error;
  } finally {
    await mixed.dispose();
  }
}
