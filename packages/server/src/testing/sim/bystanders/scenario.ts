/** Holds the state that the application, the operator, the cause and the activities of one run share. */
import {
  type ApiMethod,
  FAILOVER_REFUSAL,
  KV,
  PutRequest,
  type PutResponse,
  RequestOp,
} from "@kvorum/proto";
import { Prng } from "../../../base/lib/testing/prng.ts";
import { RpcError } from "../../../transport/rpc/status.ts";
import type { SimClock } from "../sim-clock.ts";
import { BystanderCheck } from "./bystander-check.ts";
import { DataLedger } from "./data-ledger.ts";
import { between, type Sizes, VALUE_BYTES_MAX } from "./draw.ts";
import type { EvidenceSink } from "./evidence-sink.ts";
import type { Reading } from "./grpc-connection.ts";
import type { Server, ServingCluster } from "./serving-cluster.ts";
import { SimClient, TIMEOUT_MS } from "./sim-client.ts";
import { SimSocket } from "./sim-socket.ts";

/** Something that goes on in a run. It draws its own parameters, and is abandoned when the run ends. */
export type Actor = (scenario: Scenario, prng: Prng) => Promise<void>;

/** The users, each with a host of its own. `other` is the client that misbehaves. */
export const HOSTS = { root: "192.0.2.1", app: "192.0.2.2", other: "192.0.2.3" } as const;
export type User = keyof typeof HOSTS;

export interface ScenarioOptions {
  readonly clock: SimClock;
  readonly cluster: ServingCluster;
  readonly sizes: Sizes;
  readonly report: (event: string) => void;
  readonly evidence: EvidenceSink;
  readonly onViolation: (error: Error) => void;
}

let noise: Buffer | undefined;

/** Returns bytes that neither compress nor share a prefix. They are a view, because drawing each byte would be slow. */
export function drawBytes(prng: Prng, length: number): Buffer {
  noise ??= Buffer.from(new Prng(1).bytes(2 * VALUE_BYTES_MAX));
  const start = prng.nextInt(VALUE_BYTES_MAX);
  return noise.subarray(start, start + length);
}

export function drawKey(prng: Prng, prefix: string, length: number): Buffer {
  return Buffer.concat([Buffer.from(prefix), drawBytes(prng, length)]);
}

/** Resolves to undefined if the call of a client that misbehaves fails, because it bears the cost. */
export function ignoreFailure<Response>(call: Promise<Response>): Promise<Response | undefined> {
  return call.catch((error: unknown) => {
    if (error instanceof RpcError) return undefined;
    throw error;
  });
}

export class Scenario {
  readonly clock: SimClock;
  readonly cluster: ServingCluster;
  readonly sizes: Sizes;
  readonly check: BystanderCheck;
  readonly ledger: DataLedger = new DataLedger();
  readonly report: (event: string) => void;
  readonly evidence: EvidenceSink;
  /** The member of the bystanders. */
  readonly server: Server;
  /** The member of the client that misbehaves. */
  otherServer: Server;
  /** The member that has had a bad disk. From then on, the bystanders use the other voters too. */
  faultyServer: Server | undefined;
  usesAuth = false;
  /** The clients that download snapshots slowly. */
  readonly slowDownloaders: Set<SimClient> = new Set();
  readonly #onViolation: (error: Error) => void;
  #lastPort = 1024;

  constructor({ clock, cluster, sizes, report, evidence, onViolation }: ScenarioOptions) {
    this.clock = clock;
    this.cluster = cluster;
    this.sizes = sizes;
    this.report = report;
    this.evidence = evidence;
    this.#onViolation = onViolation;
    this.check = new BystanderCheck(clock, cluster.servers, this.ledger);
    this.server = this.otherServer = cluster.servers[0]!;
  }

  /** The application's rate of writes. */
  get bytesPerSecond(): number {
    return (1000 * this.sizes.valueBytes) / this.sizes.putIntervalMs;
  }

  /** Lets a task run beside the caller. Its failure ends the run. */
  spawn(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.#onViolation(error as Error));
  }

  /** Starts an action at this interval, whether or not the previous one has ended. */
  async every(intervalMs: number, action: () => unknown): Promise<never> {
    for (;;) {
      await this.clock.sleep(intervalMs);
      this.spawn(Promise.resolve(action()));
    }
  }

  /** Waits for a moment that leaves time for the consequences of what follows. */
  sleepUntilMidRun(prng: Prng): Promise<void> {
    return this.clock.sleep(between(prng, 0.2, 0.7) * this.sizes.durationMs);
  }

  async waitFor(what: string, boundMs: number, condition: () => boolean): Promise<void> {
    const startMs = this.clock.monotonicMs();
    while (!condition()) {
      await this.clock.sleep(50);
      this.check.checkWait(what, startMs, boundMs);
    }
  }

  /** Returns a client with a connection of its own. */
  connect(user: User, options: { reading?: Reading; server?: Server } = {}): SimClient {
    const { reading, server = user === "other" ? this.otherServer : this.server } = options;
    return new SimClient({
      clock: this.clock,
      user: this.usesAuth ? user : undefined,
      reading,
      evidence: this.evidence,
      dial: (moves) => {
        const mayMove = user !== "other" && this.faultyServer !== undefined;
        const voters = this.cluster.servers.slice(0, this.sizes.members);
        const endpoints = [server, ...voters.filter((each) => mayMove && each !== server)];
        const port = endpoints[moves % endpoints.length]!.ports.at(-1)!;
        if (!port.isServing) return undefined;
        const socket = new SimSocket(this.clock);
        port.accept(socket, HOSTS[user], this.#lastPort++);
        return socket;
      },
    });
  }

  /** Runs an operator's command as etcdctl does: on a new connection, and with its default timeout. */
  async command<Request, Response>(
    method: ApiMethod<Request, Response>,
    request: Partial<Request>,
    { expected, server = this.server }: { expected?: RegExp | undefined; server?: Server } = {},
  ): Promise<Response | undefined> {
    const client = this.connect("root", { server });
    const what = `the operator's ${method.name}`;
    // A refused snapshot names the members that have one, and the operator follows that advice.
    const call = client.call(method, request).catch((error: Error) => {
      if (!error.message.startsWith(FAILOVER_REFUSAL)) throw error;
      return client.call(method, request);
    });
    const response = await this.check.checkCall(what, call, { boundMs: TIMEOUT_MS, expected });
    client.close();
    this.report(`${what} ${response === undefined ? "failed" : "succeeded"}`);
    return response;
  }

  /** Writes keys in one revision, and resolves to it. */
  async put(client: SimClient, keys: readonly Buffer[], value: Buffer): Promise<number> {
    const puts = keys.map((key) => PutRequest.create({ key, value }));
    const success = puts.map((requestPut) => RequestOp.create({ requestPut }));
    const call: Promise<Pick<PutResponse, "header">> =
      puts.length === 1 ? client.call(KV.put, puts[0]!) : client.call(KV.txn, { success });
    const { header } = await this.ledger.whilePending(keys, value.length, call);
    for (const key of keys) this.ledger.put(key, value.length, header!.revision);
    return header!.revision;
  }
}
