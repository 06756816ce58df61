/**
 * The applications of the progress check: a writer, a reader on each member, and clients that renew leases. They bypass
 * the client library, which would need more CPU than the members, and whose retries would hide a stall.
 */
import { setTimeout as pause } from "node:timers/promises";
import { KV, Lease, type MethodDefinition } from "@kvorum/proto";
import { type RawCall, RawChannel } from "../diff/raw-grpc.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import type { Host } from "./network.ts";

export const PROGRESS_PREFIX = "/app/progress/";
/** They take about a quarter of the thinnest link. */
const PUTS_PER_SECOND = 1000;
const PUT_KEYS = 1000;
const PUTS_PENDING_MAX = 1000;
const TICK_MS = 20;
const READ_INTERVAL_MS = 200;
const LEASE_CONNECTIONS = 12;
/** A connected member that completes no request for this long makes no progress. It allows for an election. */
const STALL_MS = 30_000;

/** Sends one request on a new stream. Rejects unless it gets a response. */
async function call<Request, Response>(
  channel: RawChannel,
  { path, requestType, responseType }: MethodDefinition<Request, Response>,
  request: Partial<Request>,
): Promise<Response> {
  let response: Response | undefined;
  const stream = channel.open(path, { "grpc-timeout": `${STALL_MS / 2}m` }, (message) => {
    response = responseType.decode(message);
  });
  stream.send(requestType.encode(requestType.create(request)));
  stream.halfClose();
  const { code, text } = await stream.finished;
  if (response === undefined) throw new Error(`${code}: ${text}`);
  return response;
}

export class ProgressLoad {
  readonly counts = { puts: 0, reads: 0, renewals: 0 };
  readonly #cluster: FaultCluster;
  readonly #channels: RawChannel[] = [];
  readonly #violations: string[] = [];
  /** When each kind of request that must make progress last succeeded. */
  readonly #succeededMs = new Map<string, number>();
  #revision = 0;
  #isStopped = false;

  constructor(cluster: FaultCluster) {
    this.#cluster = cluster;
  }

  /** Throws at the first violation of safety or progress. */
  check(): void {
    const stalled = [...this.#succeededMs]
      .filter(([, ms]) => performance.now() - ms > STALL_MS)
      .map(([what]) => `no ${what} has succeeded for ${STALL_MS / 1000} s`);
    const [first, ...others] = [...stalled, ...this.#violations];
    if (first !== undefined) throw new Error(`${first} (and ${others.length} more violations)`);
  }

  stop(): void {
    this.#isStopped = true;
    for (const channel of this.#channels) channel.close();
  }

  write(host: Host): void {
    const [channel, what] = [this.#connect(host), `put through ${host.name}`];
    let [sent, pending] = [0, 0];
    const put = async (): Promise<void> => {
      const key = Buffer.from(`${PROGRESS_PREFIX}${sent++ % PUT_KEYS}`);
      const { header } = await call(channel, KV.put, { key });
      this.#revision = Math.max(this.#revision, header!.revision);
      this.#succeededMs.set(what, performance.now());
      this.counts.puts++;
    };
    let lastMs = performance.now();
    this.#succeededMs.set(what, lastMs);
    void this.#repeat(TICK_MS, () => {
      const nowMs = performance.now();
      // A host that is short of CPU writes less, so that renewals and reads are still sent on time.
      const due = Math.round((Math.min(nowMs - lastMs, 2 * TICK_MS) * PUTS_PER_SECOND) / 1000);
      lastMs = nowMs;
      for (let count = Math.min(due, PUTS_PENDING_MAX - pending); count > 0; count--) {
        pending++;
        void put()
          .catch(() => undefined)
          .then(() => pending--);
      }
    });
  }

  /** Reads linearizably. Resolves at the first response, which need not come within `STALL_MS` if `isCatchingUp`. */
  read(host: Host, isCatchingUp = false): Promise<void> {
    const [channel, what] = [this.#connect(host), `linearizable read on ${host.name}`];
    if (!isCatchingUp) this.#succeededMs.set(what, performance.now());
    return new Promise((resolve) => {
      void this.#repeat(READ_INTERVAL_MS, async () => {
        const acknowledged = this.#revision;
        const { revision } = (await call(channel, KV.range, { key: Buffer.from(PROGRESS_PREFIX) }))
          .header!;
        if (revision < acknowledged) {
          this.#violations.push(`a ${what} returned revision ${revision} after ${acknowledged}`);
        }
        this.#succeededMs.set(what, performance.now());
        this.counts.reads++;
        resolve();
      });
    });
  }

  /** Each lease has a stream of its own, as with separate clients. `TTL` is in seconds. */
  renew(host: Host, leases: number, TTL: number): void {
    if (leases === 0) return;
    const channels = Array.from({ length: LEASE_CONNECTIONS }, () => this.#connect(host));
    const [intervalMs, what] = [(TTL * 1000) / 3, `renewal through ${host.name}`];
    this.#succeededMs.set(what, performance.now());
    const { path, requestType, responseType } = Lease.leaseKeepAlive;
    const hold = async (channel: RawChannel, delayMs: number): Promise<void> => {
      let ID: bigint | undefined;
      let stream: RawCall | undefined;
      let onSettled = (): void => undefined;
      const open = (): RawCall => {
        const opened = channel.open(path, {}, (message) => {
          if (responseType.decode(message).TTL > 0) this.counts.renewals++;
          else this.#violations.push(`a lease expired despite its ${what}`);
          this.#succeededMs.set(what, performance.now());
          onSettled();
        });
        void opened.finished.then(() => {
          stream = undefined;
          onSettled();
        });
        return opened;
      };
      await pause(delayMs);
      await this.#repeat(intervalMs, async () => {
        if (ID === undefined) {
          ({ ID } = await call(channel, Lease.leaseGrant, { TTL }));
          return;
        }
        (stream ??= open()).send(requestType.encode(requestType.create({ ID })));
        await new Promise<void>((resolve) => (onSettled = resolve));
      });
    };
    for (let n = 0; n < leases; n++) {
      void hold(channels[n % channels.length]!, (n * TTL * 1000) / leases);
    }
  }

  #connect({ address }: Host): RawChannel {
    const channel = new RawChannel(`${address}:2379`, this.#cluster.readTlsFiles());
    this.#channels.push(channel);
    return channel;
  }

  /** Starts a step every `intervalMs`, one at a time. A failed request is no violation by itself. */
  async #repeat(intervalMs: number, step: () => void | Promise<void>): Promise<void> {
    while (!this.#isStopped) {
      await Promise.allSettled([step(), pause(intervalMs)]);
    }
  }
}
