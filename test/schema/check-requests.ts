/**
 * Three members with mTLS receive requests that are derived from the schema. They must survive and agree, and their state must
 * come through a restart, a Raft snapshot, a snapshot file and the replay of their archive.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Client } from "@kvorum/client";
import { Auth, Cluster as ClusterService, KV } from "@kvorum/proto";
import { Prng } from "../../packages/server/src/base/lib/testing/prng.ts";
import {
  ArchiveCommands,
  bootstrapFlags,
  LONG_WAIT,
  waitUntilArchived,
} from "../backup/archive-commands.ts";
import { directoryLocation } from "../backup/archive-location.ts";
import type { Cluster } from "../harness/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import type { Member } from "../harness/member.ts";
import { createSecureCluster, type SecureCluster } from "../harness/secure-cluster.ts";
import { engineFlags } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { connect, readTls } from "../soak/deployment.ts";
import {
  assertSame,
  readData,
  readStore,
  type State,
  waitForAgreement,
  withoutAlarms,
} from "./cluster-state.ts";
import { type Case, listCases, RequestRun, type Target } from "./request-run.ts";
import { ROOT, settle } from "./upkeep.ts";
import { REQUEST_BYTES_MAX } from "./variations.ts";

export interface CheckOptions {
  readonly seed: number;
  /** Each case is run with a probability of one in this many. Every RPC gets a case, and the few on nesting always run. */
  readonly oneIn: number;
  /** A regular expression that selects RPCs by their path. */
  readonly rpc?: string;
  readonly log?: (line: string) => void;
}

const FLAGS = { "max-request-bytes": String(REQUEST_BYTES_MAX), "bcrypt-cost": "4" };
const CASES_PER_COMPARISON = 500;

function drawCases({ seed, oneIn, rpc = "" }: CheckOptions): Case[] {
  const prng = new Prng(seed);
  const shuffled = listCases()
    .filter(({ method }) => new RegExp(rpc).test(method.path))
    .map((item) => ({ ...item, position: prng.nextFloat() }))
    .sort((a, b) => a.position - b.position);
  const drawn = new Map(
    shuffled.filter(({ variation }) => !variation.bounds).map((item) => [item.method, item]),
  );
  return shuffled.filter(
    (item) =>
      item.variation.kind === "depth" || drawn.get(item.method) === item || prng.chance(1 / oneIn),
  );
}

function start(member: Member): Promise<void> {
  member.spawn();
  return member.ready(LONG_WAIT.timeoutMs);
}

class SchemaCheck {
  readonly #secure: SecureCluster;
  readonly #cluster: Cluster;
  readonly #archive: ArchiveCommands;
  readonly #clients = new Map<Member, Client>();

  constructor(secure: SecureCluster, archive: ArchiveCommands) {
    this.#secure = secure;
    this.#cluster = secure.cluster;
    this.#archive = archive;
  }

  #clientOf(member: Member): Client {
    const { caFile, issue } = this.#secure;
    const client =
      this.#clients.get(member) ??
      connect([`https://${member.endpoint}`], caFile, issue(ROOT.name));
    this.#clients.set(member, client);
    return client;
  }

  async #newMember(name: string): Promise<Member> {
    const member = await this.#cluster.newMember(name);
    for (const [flag, value] of Object.entries(member.flags)) {
      member.flags[flag] = value.replaceAll("http:", "https:");
    }
    return member;
  }

  async prepare(): Promise<Target> {
    const cluster = this.#cluster;
    await Promise.all(cluster.members.map(start));
    const clients = cluster.members.map((member) => this.#clientOf(member));
    const client = clients[0]!;
    // The archive's first snapshot must precede the requests, or they would not be replayed.
    await waitUntilArchived(client, 1);
    await client.call(Auth.userAdd, ROOT);
    await client.call(Auth.userGrantRole, { user: ROOT.name, role: "root" });
    const founders = (await client.call(ClusterService.memberList, {})).members.map(({ ID }) => ID);
    const spareUrls = (await freePorts(3)).map((port) => `https://127.0.0.1:${port}`);
    const tls = readTls(this.#secure.caFile, this.#secure.issue(""));
    return { cluster, clients, tls, founders, spareUrls };
  }

  async checkCopies({ clients, founders }: Target): Promise<void> {
    const client = clients[0]!;
    await settle(client, founders);
    const { header } = await client.call(KV.put, { key: Buffer.from("last") });
    const expected = await waitForAgreement(clients, readData);
    await waitUntilArchived(client, header!.revision);
    const file = join(this.#cluster.dir, "snapshot.db");
    const { ctl } = this.#secure;
    const results = await Promise.allSettled([
      this.#checkRestored("from-archive", expected, async (flags) => {
        await this.#archive.verify();
        await this.#archive.json("restore", ...flags);
      }),
      ctl
        .out("snapshot", "save", file)
        .then(() =>
          this.#checkRestored("from-file", expected, (flags) =>
            ctl.out("snapshot", "restore", file, ...flags),
          ),
        ),
    ]);
    for (const result of results) if (result.status === "rejected") throw result.reason;
    await this.#checkRestart(clients, expected);
    await this.#checkRaftSnapshot(clients, expected);
  }

  async #checkRestored(
    name: string,
    expected: State,
    restore: (flags: string[]) => Promise<unknown>,
  ): Promise<void> {
    const member = await this.#newMember(name);
    delete member.flags["backup-to"];
    member.flags["initial-cluster-token"] = name;
    await restore([...bootstrapFlags(member), ...engineFlags()]);
    await start(member);
    assertSame(
      await readData(this.#clientOf(member)),
      withoutAlarms(expected),
      `the member ${name}`,
    );
    await member.kill();
  }

  async #checkRestart(clients: readonly Client[], expected: State): Promise<void> {
    const members = this.#cluster.members.slice(0, clients.length);
    await Promise.all(members.map((member) => member.kill()));
    // The members then discard their logs, so that a new member needs a snapshot.
    for (const { flags } of members)
      Object.assign(flags, { "snapshot-count": "1", "snapshot-catchup-entries": "1" });
    await Promise.all(members.map(start));
    await waitForAgreement(clients, readStore);
    assertSame(await waitForAgreement(clients, readData), expected, "the restarted cluster");
  }

  async #checkRaftSnapshot(clients: readonly Client[], expected: State): Promise<void> {
    const client = clients[0]!;
    const member = await this.#newMember("from-leader");
    const add = () =>
      client.call(ClusterService.memberAdd, {
        peerURLs: [member.flags["listen-peer-urls"]!],
        isLearner: true,
      });
    const { ID } = (await waitFor(add, "the addition of a member", LONG_WAIT)).member!;
    member.flags["initial-cluster"] += `,${this.#cluster.member(0).flags["initial-cluster"]}`;
    member.flags["initial-cluster-state"] = "existing";
    await start(member);
    await waitFor(
      () => client.call(ClusterService.memberPromote, { ID }),
      "the promotion",
      LONG_WAIT,
    );
    assert.ok(member.hasLogged("applied snapshot"), "the new member has not received a snapshot");
    await waitForAgreement([...clients, this.#clientOf(member)], readStore);
    assertSame(
      await readData(this.#clientOf(member)),
      expected,
      "the member that received a snapshot",
    );
  }

  async close(): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    await this.#cluster.dispose();
  }
}

/** Resolves to the number of responses of each class, by the RPC's path. */
export async function checkRequests(options: CheckOptions): Promise<RequestRun["outcomes"]> {
  const { seed, log } = options;
  const location = directoryLocation();
  const secure = await createSecureCluster({
    size: 3,
    flags: { ...FLAGS, "backup-to": location.url },
  });
  const { cluster } = secure;
  const check = new SchemaCheck(secure, new ArchiveCommands(location));
  let run: RequestRun | undefined;
  try {
    const target = await check.prepare();
    run = new RequestRun(target, seed);
    await run.prepare();
    const cases = drawCases(options);
    for (const [index, item] of cases.entries()) {
      if (index === cases.length >> 1) await run.setAuth(true);
      await run.run(item);
      if (index % CASES_PER_COMPARISON !== CASES_PER_COMPARISON - 1) continue;
      await waitForAgreement(target.clients, readStore);
      log?.(`${index + 1} of ${cases.length} cases`);
    }
    await waitForAgreement(target.clients, readStore);
    log?.(`${cases.length} cases sent`);
    await check.checkCopies(target);
    return run.outcomes;
  } catch (error) {
    const requests = run?.recent.join("\n") ?? "";
    throw new Error(
      `seed ${seed}: ${String(error)}\nThe last requests:\n${requests}\n${cluster.logs(8)}`,
      {
        cause: error,
      },
    );
  } finally {
    run?.close();
    await check.close();
  }
}
