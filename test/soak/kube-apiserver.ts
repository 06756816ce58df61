/** Runs a real kube-apiserver on the cluster and updates ConfigMaps through it. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { trackChild } from "../harness/cleanup.ts";
import { freePorts } from "../harness/free-ports.ts";
import { runCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import type { Deployment } from "./deployment.ts";

const CONFIG_MAPS = "/api/v1/namespaces/default/configmaps";
const OBJECTS = 40;
const GONE = 410;
const LONG_WAIT = { timeoutMs: 120_000, intervalMs: 250 };

/** Returns the binary that the variable names, or else conda-forge's. Undefined if micromamba cannot install it. */
export async function findProgram(
  variable: string,
  name: string,
  condaPackage: string,
): Promise<string | undefined> {
  const fromEnv = process.env[variable];
  if (fromEnv !== undefined) return fromEnv;
  const prefix = join(import.meta.dirname, "../../node_modules/.cache", condaPackage);
  const program = join(prefix, "bin", name);
  if (!existsSync(program)) {
    const args = ["create", "-y", "-p", prefix, "-c", "conda-forge", condaPackage];
    await runCommand("micromamba", args, { env: process.env, timeoutMs: 600_000 }).catch(
      () => undefined,
    );
  }
  return existsSync(program) ? program : undefined;
}

export const findKubeApiserver = (): Promise<string | undefined> =>
  findProgram("KUBE_APISERVER", "kube-apiserver", "kubernetes-server");

export const findKubectl = (): Promise<string | undefined> =>
  findProgram("KUBECTL", "kubectl", "kubernetes-client");

export interface ConfigMap {
  readonly metadata: { readonly name: string; readonly resourceVersion?: string | undefined };
  readonly data: { readonly payload: string };
}

interface ConfigMapList {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly ConfigMap[];
}

/** The ConfigMaps' payloads by name. */
type Payloads = Record<string, string>;

export interface Informer {
  payloads: Payloads;
  /** How often it has listed all objects. */
  lists: number;
}

function toPayloads(items: readonly ConfigMap[]): Payloads {
  return Object.fromEntries(items.map(({ metadata, data }) => [metadata.name, data.payload]));
}

type Storage = Pick<Deployment, "endpoints" | "caFile" | "rootFiles">;

export class KubeApiserver {
  updates = 0;
  onLogLine: ((line: string) => void) | undefined;
  readonly #deployment: Storage;
  readonly #acknowledged = new Map<string, ConfigMap>();
  readonly #agent: Agent;
  readonly #extraFlags: Readonly<Record<string, string>>;
  #port = 0;
  #child: ChildProcess | undefined;

  constructor(deployment: Storage, extraFlags: Readonly<Record<string, string>> = {}) {
    this.#extraFlags = extraFlags;
    this.#deployment = deployment;
    const { caFile, rootFiles } = deployment;
    const [ca, cert, key] = [caFile, rootFiles.certFile, rootFiles.keyFile].map((file) =>
      readFileSync(file),
    );
    this.#agent = new Agent({ keepAlive: true, ca, cert, key });
  }

  get url(): string {
    return `https://127.0.0.1:${this.#port}`;
  }

  /**
   * Compaction is off by default. The soak test compacts by bytes written, so that its size limit does not depend on
   * the host's speed.
   */
  async start(program: string, compactionIntervalMs = 0): Promise<void> {
    const {
      caFile,
      endpoints,
      rootFiles: { certFile, keyFile },
    } = this.#deployment;
    [this.#port = 0] = await freePorts(1);
    const flags = {
      "etcd-servers": endpoints.join(),
      "etcd-cafile": caFile,
      "etcd-certfile": certFile,
      "etcd-keyfile": keyFile,
      "etcd-compaction-interval": `${compactionIntervalMs}ms`,
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      "endpoint-reconciler-type": "none",
      "secure-port": this.#port,
      "tls-cert-file": certFile,
      "tls-private-key-file": keyFile,
      "client-ca-file": caFile,
      "service-account-issuer": "https://localhost",
      "service-account-key-file": certFile,
      "service-account-signing-key-file": keyFile,
      ...this.#extraFlags,
    };
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const child = spawn(program, args, { stdio: ["ignore", "ignore", "pipe"] });
    trackChild(child);
    this.#child = child;
    let logTail = "";
    child.stderr.on("data", (chunk) => (logTail = `${logTail}${chunk}`.slice(-4000)));
    createInterface({ input: child.stderr }).on("line", (line) => this.onLogLine?.(line));
    const isReady = async (): Promise<boolean> => {
      if (child.exitCode !== null) {
        throw new PermanentError(`kube-apiserver has exited:\n${logTail}`);
      }
      return (await this.#call("GET", "/api/v1/namespaces/default")).status === 200;
    };
    await waitFor(isReady, "kube-apiserver", LONG_WAIT);
  }

  stop(): void {
    this.#child?.kill("SIGKILL");
    this.#agent.destroy();
  }

  async write(isRunning: () => boolean): Promise<void> {
    for (; isRunning(); this.updates++) {
      const name = `soak-${this.updates % OBJECTS}`;
      const resourceVersion = this.#acknowledged.get(name)?.metadata.resourceVersion;
      const object = {
        metadata: { name, resourceVersion },
        data: { payload: randomBytes(4000).toString("hex") },
      };
      const stored = await waitFor(() => this.store(object), `an update of ${name}`, LONG_WAIT);
      assert.ok(stored.data.payload === object.data.payload, `${name} has lost a write`);
      this.#acknowledged.set(name, stored);
      await pause(200);
    }
  }

  /** Checks both a consistent list and a list from the watch cache. */
  async verify(): Promise<void> {
    const expected = toPayloads([...this.#acknowledged.values()]);
    const check = async (query: string): Promise<boolean> =>
      isDeepStrictEqual(await this.list(query), expected);
    await waitFor(() => check("?resourceVersion=0"), "the watch cache to catch up", LONG_WAIT);
    assert.ok(await check(""), "kube-apiserver's list differs from what it acknowledged");
  }

  async isReady(): Promise<boolean> {
    return (await this.#call("GET", "/readyz")).status === 200;
  }

  async metrics(): Promise<string> {
    return (await this.#call("GET", "/metrics")).body;
  }

  async list(query = ""): Promise<Payloads> {
    return toPayloads((await this.#list(query)).items);
  }

  async remove(name: string): Promise<void> {
    const { status, body } = await this.#call("DELETE", `${CONFIG_MAPS}/${name}`);
    assert.equal(status, 200, body);
  }

  /** Follows the ConfigMaps until `stop`. Like a controller, it resumes a closed watch and lists again only if told to. */
  inform(): Informer {
    const informer: Informer = { payloads: {}, lists: 0 };
    let version: string | undefined;
    const follow = async (): Promise<void> => {
      if (version === undefined) {
        const { items, metadata } = await this.#list("");
        [informer.payloads, version] = [toPayloads(items), metadata.resourceVersion];
        informer.lists++;
      }
      const input = await this.#send("GET", `${CONFIG_MAPS}?watch=1&resourceVersion=${version}`);
      if (input.statusCode === GONE) version = undefined;
      for await (const line of createInterface({ input })) {
        const { type, object } = JSON.parse(line) as { type?: string; object: ConfigMap };
        if (type === "ERROR") version = undefined;
        if (type === undefined || type === "ERROR") continue;
        version = object.metadata.resourceVersion;
        if (type === "DELETED") delete informer.payloads[object.metadata.name];
        else informer.payloads[object.metadata.name] = object.data.payload;
      }
    };
    const run = async (): Promise<void> => {
      for (; this.#child?.killed === false; await pause(100)) await follow().catch(() => undefined);
    };
    void run();
    return informer;
  }

  async #list(query: string): Promise<ConfigMapList> {
    const { status, body } = await this.#call("GET", CONFIG_MAPS + query);
    assert.equal(status, 200, body);
    return JSON.parse(body) as ConfigMapList;
  }

  /**
   * Writes the object and resolves to the stored version. After a conflict, the stored version must come from an
   * earlier attempt whose response was lost.
   */
  async store(object: ConfigMap): Promise<ConfigMap> {
    const path = `${CONFIG_MAPS}/${object.metadata.name}`;
    const isNew = object.metadata.resourceVersion === undefined;
    let response = await this.#call(isNew ? "POST" : "PUT", isNew ? CONFIG_MAPS : path, object);
    if (response.status === 409) response = await this.#call("GET", path);
    assert.ok(response.status < 300, response.body);
    return JSON.parse(response.body) as ConfigMap;
  }

  async #call(
    method: string,
    path: string,
    body?: object,
  ): Promise<{ status: number; body: string }> {
    const response = await this.#send(method, path, body);
    return { status: response.statusCode!, body: await text(response) };
  }

  async #send(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const headers = { "content-type": "application/json" };
    const agent = this.#agent;
    const sent = request({ host: "127.0.0.1", port: this.#port, method, path, headers, agent });
    return ((await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage])[0];
  }
}
