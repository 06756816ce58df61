/** A peer port backed by a host that only records what it receives, for tests over real sockets. */
import { connect, type Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import type { LeaseTimeToLiveRequest, LeaseTimeToLiveResponse } from "@kvorum/proto";
import type { Clock } from "../../../base/env/env.ts";
import { nodeClock, nodeRandom } from "../../../base/env/node-env.ts";
import { silentLog } from "../../../base/env/testing/silent-log.ts";
import { FIRST_VERSION } from "../../../base/lib/version.ts";
import type { DiskBudget, PeerHandler } from "../../interfaces.ts";
import type { Message } from "../../../consensus/raft/messages.ts";
import { Dialer } from "../dialer.ts";
import type { PeerIdentity } from "../identity.ts";
import { DIAL_TIMEOUT_MS, HEADERS, PATHS, STREAM_PROTOCOL } from "../protocol.ts";
import type { ReachedUrls } from "../../../store/membership/reached-urls.ts";
import { PeerServer } from "../server.ts";
import { PeerTransport } from "../transport.ts";
import { closeAfterTest } from "../../../testing/close-after-test.ts";

export const CLUSTER_ID = 0xc1n;

/** Each value is returned once, in order. */
export class AsyncQueue<T> {
  readonly #values: T[] = [];
  #waiter: ((value: T) => void) | undefined;

  add(value: T): void {
    const waiter = this.#waiter;
    this.#waiter = undefined;
    if (waiter === undefined) this.#values.push(value);
    else waiter(value);
  }

  next(): Promise<T> {
    const value = this.#values.shift();
    if (value !== undefined) return Promise.resolve(value);
    const { promise, resolve } = Promise.withResolvers<T>();
    this.#waiter = resolve;
    return promise;
  }
}

export class RecordingHost implements PeerHandler {
  readonly clusterVersion = "3.7.0";
  originId: bigint | undefined;
  neededRelease = FIRST_VERSION;
  neededCapabilities: readonly string[] = [];
  readonly messages = new AsyncQueue<Message>();
  /** The outcome of each snapshot: its contents, or a marker if it was aborted. */
  readonly snapshots = new AsyncQueue<string>();
  readonly unreachable = new AsyncQueue<bigint>();
  readonly down = new AsyncQueue<bigint>();
  /** The peers that reported that this member was removed. */
  readonly removals = new AsyncQueue<bigint>();
  readonly mismatches = new AsyncQueue<{ readonly id: bigint; readonly clusterId: bigint }>();
  readonly removed = new Set<bigint>();
  isSpaceAvailable = true;

  isPeer(id: bigint): boolean {
    return this.members().some((member) => member.id === id);
  }

  members(): ReturnType<PeerHandler["members"]> {
    return [];
  }

  isRemoved(id: bigint): boolean {
    return this.removed.has(id);
  }

  removedFromCluster(reporter: bigint): void {
    this.removals.add(reporter);
  }

  reportClusterMismatch(id: bigint, clusterId: bigint): void {
    this.mismatches.add({ id, clusterId });
  }

  /** The origin id received with the most recent messages. */
  senderOriginId: bigint | undefined;

  receive(messages: Message[], originId?: bigint): void {
    this.senderOriginId = originId;
    for (const message of messages) this.messages.add(message);
  }

  async receiveSnapshot(_message: Message, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    try {
      for await (const chunk of chunks) parts.push(Buffer.from(chunk));
    } catch (error) {
      this.snapshots.add("cut off");
      throw error;
    }
    this.snapshots.add(Buffer.concat(parts).toString());
  }

  reportUnreachable(id: bigint): void {
    this.unreachable.add(id);
  }

  reportDown(id: bigint): void {
    this.down.add(id);
  }

  async promoteMember(): Promise<void> {}

  leaseRenew(id: bigint): Promise<number> {
    return Promise.resolve(Number(id));
  }

  leaseTimeToLive(_request: LeaseTimeToLiveRequest): Promise<LeaseTimeToLiveResponse> {
    return Promise.reject(new Error("not implemented by the test host"));
  }

  diagnose(): Promise<never> {
    return Promise.reject(new Error("not implemented by the test host"));
  }

  restoreSpace(totalBytes: number): Promise<DiskBudget[]> {
    return Promise.resolve([{ neededBytes: totalBytes, freeBytes: 0 }]);
  }

  announceBackup(): Promise<void> {
    return Promise.resolve();
  }

  exchangeMemory<Report>(report: Report): Promise<Report> {
    return Promise.resolve(report);
  }

  hasFreeSpace(): Promise<boolean> {
    return Promise.resolve(this.isSpaceAvailable);
  }

  erase(): Promise<boolean> {
    return Promise.resolve(true);
  }

  historySegments(): Promise<never[]> {
    return Promise.resolve([]);
  }

  compareLog(): Promise<never> {
    return Promise.reject(new Error("not implemented by the test host"));
  }

  historyChunk(): Promise<never> {
    return Promise.reject(new Error("not implemented by the test host"));
  }

  hashKV(): Promise<never> {
    return Promise.reject(new Error("not implemented by the test host"));
  }
}

export interface PeerFixture {
  readonly identity: PeerIdentity;
  readonly host: RecordingHost;
  readonly transport: PeerTransport;
  readonly url: string;
  readonly port: number;
  close(): Promise<void>;
}

export interface PeerFixtureOptions {
  readonly id: bigint;
  readonly clusterId?: bigint;
  readonly clock?: Clock;
  readonly idleTimeoutMs?: number;
  /** Read timeout for streams. Defaults to 5 s. */
  readonly streamIdleTimeoutMs?: number;
  /** Certificate, key and CA for both directions. Connections are plaintext if omitted. */
  readonly tls?: SecureContextOptions;
  readonly reached?: ReachedUrls;
  /** Default: the URL at which it listens. */
  readonly advertised?: readonly string[];
}

/** Starts a peer that is closed automatically when the test ends. */
export async function startPeer(options: PeerFixtureOptions): Promise<PeerFixture> {
  const { id, clusterId = CLUSTER_ID, clock = nodeClock, idleTimeoutMs, tls } = options;
  const { streamIdleTimeoutMs = 5_000 } = options;
  const server = new PeerServer({ clock, ...(idleTimeoutMs !== undefined && { idleTimeoutMs }) });
  const serverTls = { ...tls, requestCert: true, ALPNProtocols: ["http/1.1"] };
  const secure = tls && { clock: nodeClock, options: () => serverTls };
  const address = { url: "test", hostname: "127.0.0.1", port: 0, socketPath: "", secure };
  const { port } = await server.listen(address);
  const url = `${tls === undefined ? "http" : "https"}://127.0.0.1:${port}`;
  const host = new RecordingHost();
  const identity = { memberId: id, clusterId, originId: () => host.originId };
  const transport = new PeerTransport({
    dialer: new Dialer(() => tls ?? {}),
    env: { clock, log: silentLog, random: nodeRandom },
    identity,
    localUrls: options.advertised ?? [url],
    reached: options.reached,
    // Some tests send hundreds of requests at once, which is slow on a busy machine.
    requestTimeoutMs: 30_000,
    dialTimeoutMs: DIAL_TIMEOUT_MS,
    streamIdleTimeoutMs,
    receiver: host,
    onRemoved: (reporter) => host.removedFromCluster(reporter),
    onClusterMismatch: (peer, mismatches) => host.reportClusterMismatch(peer, mismatches),
  });
  server.serve({ identity, host, transport, log: silentLog, streamIdleTimeoutMs });
  const close = closeAfterTest(async () => {
    await transport.close();
    await server.close();
  });
  return { identity, host, transport, url, port, close };
}

/** A clock that runs 100 times faster than real time. */
export const fastClock: Clock = {
  ...nodeClock,
  monotonicMs: () => nodeClock.monotonicMs() * 100,
  setTimer: (delayMs, callback) => nodeClock.setTimer(delayMs / 100, callback),
};

/** Returns the request with which member 2 opens a stream. `fields` are additional header lines. */
export function streamRequest(...fields: string[]): string {
  const head = [
    `GET ${PATHS.stream} HTTP/1.1`,
    "connection: Upgrade",
    `upgrade: ${STREAM_PROTOCOL}`,
    `${HEADERS.clusterId}: ${CLUSTER_ID.toString(16)}`,
    `${HEADERS.from}: 2`,
    "host: test",
    ...fields,
  ];
  return `${head.join("\r\n")}\r\n\r\n`;
}

/** Sends raw bytes and resolves with the full response once the server closes the connection. */
export function sendRaw(port: number, bytes: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket: Socket = connect(port, "127.0.0.1");
    let response = "";
    socket.setEncoding("latin1");
    socket.on("data", (text: string) => (response += text));
    socket.once("error", reject);
    socket.once("close", () => resolve(response));
    socket.write(bytes, "latin1");
  });
}
