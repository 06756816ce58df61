/** The examples, built against the client's tarball, on three members with mTLS and auth. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { basename, join } from "node:path";
import {
  type Client,
  deleteOp,
  EtcdError,
  EtcdErrors,
  type KeyValue,
  prefixRange,
  putOp,
  toText,
} from "@kvorum/client";
import { Site, type SiteOptions } from "../../client/lifecycle/site.ts";
import { waitFor } from "../../harness/wait-for.ts";
import { Project, readFixture, TSC } from "../project.ts";
import { Instance, type Program, PROGRAMS } from "./instance.ts";

const PERMISSIONS = {
  "config/": "read",
  "orders/": "read",
  "services/": "readwrite",
  "job/": "readwrite",
} as const;

export interface DeploymentOptions extends Pick<SiteOptions, "kind" | "roundTripMs"> {
  readonly ttlSeconds: number;
}

const parseReport = ({ value }: KeyValue) =>
  JSON.parse(toText(value)) as { orders: number; by: string; token: number };

async function buildExamples(): Promise<Project> {
  const project = await Project.create(["@kvorum/client"]);
  cpSync(join(import.meta.dirname, "../../../examples"), project.dir, {
    recursive: true,
    filter: (path) => !["node_modules", "dist"].includes(basename(path)),
  });
  project.write({ "stall.mjs": readFixture("stall") });
  await project.node(TSC, "--strict");
  return project;
}

export class Deployment {
  readonly site = new Site();
  readonly instances = new Set<Instance>();
  #client!: Client;
  #dir = "";
  #settings: NodeJS.ProcessEnv = {};
  #started = 0;
  #edits = 0;

  async start({ ttlSeconds, ...options }: DeploymentOptions): Promise<void> {
    this.#dir = (await buildExamples()).dir;
    await this.site.start({ ...options, size: 3, isSecure: true });
    const { caFile, issue } = this.site.secure!;
    const root = { tls: { caFile, ...issue("root") }, authToken: undefined };
    const endpoints = this.site.cluster.endpoints.split(",");
    const { auth } = (this.#client = this.site.connect({
      ...root,
      endpoints,
      commandTimeoutMs: 10_000,
    }));
    await auth.roleAdd("example");
    for (const [prefix, access] of Object.entries(PERMISSIONS)) {
      await auth.roleGrantPermission("example", access, prefixRange(prefix));
    }
    await auth.userAdd("example", null);
    await auth.userGrantRole("example", "example");
    const { certFile, keyFile } = issue("example");
    this.#settings = {
      ENDPOINTS: this.site.connect().endpoints.join(),
      CA_FILE: caFile,
      CERT_FILE: certFile,
      KEY_FILE: keyFile,
      TTL_SECONDS: String(ttlSeconds),
    };
  }

  /** Starts one more instance of each program. */
  addInstances(): Instance[] {
    const number = ++this.#started;
    const added = PROGRAMS.map(
      (program) => new Instance(program, `${program}-${number}`, this.#dir, this.#settings),
    );
    for (const instance of added) this.instances.add(instance);
    return added;
  }

  async stopInstances(instances: readonly Instance[]): Promise<void> {
    for (const instance of instances) this.instances.delete(instance);
    await Promise.all(instances.map((instance) => instance.stop()));
  }

  /** Returns one instance of each program, of which the last is the leader. */
  pickInstances(): Instance[] {
    return [this.of("live-config")[0]!, this.of("service-discovery")[0]!, this.#leaders[0]!];
  }

  /** Returns the instances of a program that are not stalled. */
  of(program: Program): Instance[] {
    return [...this.instances].filter(
      (each) => each.program === program && each.latest("stalled") !== true,
    );
  }

  /** Waits until `check` passes. It fails at once if a program exits or writes to stderr. */
  async eventually(description: string, check: () => unknown): Promise<void> {
    const passes = async (): Promise<boolean> => {
      for (const instance of this.instances) instance.checkRunning();
      await check();
      return true;
    };
    await waitFor(passes, description, { timeoutMs: 90_000, intervalMs: 200 });
  }

  /** Changes, adds and deletes a setting, and adds an order. */
  async edit(): Promise<void> {
    const n = ++this.#edits;
    const puts = ["config/edit", `config/${n}`, `orders/${n}`].map((key) => putOp(key, String(n)));
    const success = [...puts, deleteOp(`config/${n - 1}`)];
    await this.eventually("an edit", () => this.#client.kv.txn({ success }));
  }

  /** Waits until every instance agrees with the cluster, and exactly one leads and publishes. */
  converge(): Promise<void> {
    return this.eventually("the programs to agree with the cluster", async () => {
      const settings = (await this.#list("config/")).map(({ key, value }) => [
        toText(key),
        toText(value),
      ]);
      for (const each of this.of("live-config")) {
        assert.deepEqual(each.latest("settings"), Object.fromEntries(settings));
        assert.notEqual(each.latest("stale"), true, `${each.name} is stale`);
      }
      const services = this.of("service-discovery");
      const addresses = Object.fromEntries(services.map(({ name }) => [name, `${name}:80`]));
      for (const each of services) {
        assert.deepEqual(each.latest("instances"), addresses);
        assert.notEqual(each.latest("registered"), false, `${each.name} is not registered`);
      }
      await this.checkLeasedKeys();
      const leader = await this.#readLeader();
      assert.deepEqual(
        this.#leaders.map(({ name }) => name),
        [leader.by],
      );
      const report = parseReport((await this.#client.kv.get("job/report"))!);
      assert.deepEqual(report, { ...leader, orders: (await this.#list("orders/")).length });
    });
  }

  /** Checks that exactly the running instances are registered and campaign, and resolves to their keys. */
  async checkLeasedKeys(): Promise<KeyValue[]> {
    const kvs = [...(await this.#list("services/web/")), ...(await this.#list("job/leader/"))];
    const expected = [
      ...this.of("service-discovery").map(({ name }) => `${name}:80`),
      ...this.of("leader-job").map(({ name }) => name),
    ];
    assert.deepEqual(kvs.map(({ value }) => toText(value)).sort(), expected.sort());
    return kvs;
  }

  /** Checks that each uncompacted version of the report was written by the leader at its revision. */
  async checkFencing(): Promise<void> {
    let checked = 0;
    try {
      for (let [kv] = await this.#list("job/report"); kv !== undefined; checked++) {
        const { by, token } = parseReport(kv);
        const leader = await this.#readLeader(kv.modRevision);
        assert.deepEqual(
          { by, token },
          leader,
          `${by} wrote revision ${kv.modRevision} while ${leader.by} led`,
        );
        [kv] = await this.#list("job/report", kv.modRevision - 1);
      }
    } catch (error) {
      if (!(error instanceof EtcdError && error.is(EtcdErrors.compacted))) throw error;
    }
    assert.ok(checked > 0, "no report was checked");
  }

  async revokeLeadership(): Promise<void> {
    await this.#client.lease.revoke((await this.#listCandidates())[0]!.lease);
  }

  async dispose(): Promise<void> {
    for (const instance of this.instances) instance.kill();
    await this.site.dispose();
  }

  get #leaders(): Instance[] {
    return this.of("leader-job").filter((each) => each.latest("leader") === true);
  }

  async #list(prefix: string, revision = 0): Promise<KeyValue[]> {
    return (await this.#client.kv.range({ ...prefixRange(prefix), revision })).kvs;
  }

  async #listCandidates(revision = 0): Promise<KeyValue[]> {
    return (await this.#list("job/leader/", revision)).sort(
      (a, b) => a.createRevision - b.createRevision,
    );
  }

  async #readLeader(revision = 0) {
    const [first] = await this.#listCandidates(revision);
    return { by: toText(first?.value), token: first?.createRevision };
  }
}
