/** The client port of one run of a member's process: the daemon's RPC server, limits and handlers on simulated sockets. */
import { createApi, REQUEST_OVERHEAD_BYTES } from "../../../api/api.ts";
import type { Env } from "../../../base/env/env.ts";
import type { ProcessMemory } from "../../../base/env/process-memory.ts";
import type { SelfChecking } from "../../../base/lib/invariants.ts";
import type { MemorySizes } from "../../../base/memory/memory-sizes.ts";
import { formatFamilies } from "../../../base/metrics/text-format.ts";
import { getMemberDetails } from "../../../daemon/member-details.ts";
import { ResourceLimits } from "../../../daemon/resource-limits.ts";
import type { KvorumMember } from "../../../features/features.ts";
import { MemberApi } from "../../../member/member-api.ts";
import type { LocalMemory } from "../../../member/memory/memory-guard.ts";
import { ConnectionLimit } from "../../../transport/rpc/connection-limit.ts";
import { RpcServer } from "../../../transport/rpc/server.ts";
import { SIM_FLAGS } from "../cluster-config.ts";
import type { SimClock } from "../sim-clock.ts";
import { SimSocket } from "./sim-socket.ts";

/** Sizes the buffers and caches, which must hold values of the real size. */
export const NOMINAL_MEMORY_BYTES: number = 256 * 1024 * 1024;

export interface PortLimits {
  /** The memory for data and clients. The guard works with fractions of it, so a small one saves keys and watchers. */
  readonly memoryBytes: number;
  readonly connectionsMax: number;
}

/** The guard counts data and clients. Only the reclaimer samples the process, which would not be deterministic. */
const UNSAMPLED_PROCESS: ProcessMemory = {
  heapBytesMax: NOMINAL_MEMORY_BYTES,
  collections: 0,
  sample: () => ({ heapBytes: 0, bufferBytes: 0, indexBytes: 0 }),
  residentBytes: () => undefined,
  collect: () => {},
  trim: () => {},
};

export class ClientPort {
  readonly memory: LocalMemory;
  readonly #env: Env;
  readonly #clock: SimClock;
  readonly #limits: ResourceLimits;
  readonly #connections: ConnectionLimit;
  readonly #sockets = new Set<SimSocket>();
  #member: KvorumMember | undefined;
  #server: RpcServer | undefined;

  constructor(env: Env, clock: SimClock, { memoryBytes, connectionsMax }: PortLimits) {
    this.#env = env;
    this.#clock = clock;
    this.#limits = new ResourceLimits(env, NOMINAL_MEMORY_BYTES);
    const limits: MemorySizes = { heap: memoryBytes, process: memoryBytes };
    this.memory = { ...this.#limits.memory!, process: UNSAMPLED_PROCESS, limits };
    // The daemon's limit follows from the host's file descriptors.
    this.#connections = new ConnectionLimit(connectionsMax, (address) =>
      this.#limits.onRejection("client_connections", address),
    );
  }

  get selfChecking(): SelfChecking[] {
    return [this.#limits.clients!, this.#limits.reads];
  }

  get isServing(): boolean {
    return this.#server !== undefined && this.#clock.isAlive;
  }

  serve(member: KvorumMember, onInvariantViolation: (error: Error) => void): void {
    const { clock, log } = this.#env;
    const { budgets, reads, onRejection } = this.#limits;
    const api = MemberApi.forClients(member);
    const tls = { clients: undefined, peers: undefined, pki: undefined };
    this.#member = member;
    this.#server = new RpcServer({
      ...createApi({
        member: api,
        clock,
        log,
        slowRequestMs: Infinity,
        getDetails: () => getMemberDetails(member, tls, []),
        extensions: member.apiExtensions(api),
        onInvariantViolation,
      }),
      clock,
      receiveBytesMax: SIM_FLAGS["max-request-bytes"] + REQUEST_OVERHEAD_BYTES,
      concurrentStreamsMax: SIM_FLAGS["max-concurrent-streams"],
      keepaliveIntervalMs: SIM_FLAGS["grpc-keepalive-interval"],
      keepaliveTimeoutMs: SIM_FLAGS["grpc-keepalive-timeout"],
      memoryBytesMax: budgets.connections,
      reads,
      onRejection,
    });
  }

  /** Accepts a connection as the listener does. The port must be serving. */
  accept(client: SimSocket, remoteAddress: string, remotePort: number): void {
    const server = this.#server!;
    const socket = Object.assign(new SimSocket(this.#clock), { remoteAddress, remotePort });
    socket.connect(client);
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    this.#connections.add(socket.asSocket());
    this.#limits.clients!.accept(socket.asSocket(), false, (admitted) => server.accept(admitted));
  }

  /** The number of watchers that have been refused, and of streams and connections that have been closed, for their memory. */
  countRestraints(): number {
    const counts = formatFamilies(this.#limits.metrics()).matchAll(/_memory"} (\d+)/g);
    return [...counts].reduce(
      (sum, [, count]) => sum + Number(count),
      this.memory.clients.refusedWatchers,
    );
  }

  close(): void {
    this.#server = undefined;
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Returns the text of `/metrics`, without the figures of the process and the peers. */
  formatMetrics(): string {
    return formatFamilies([...(this.#member?.metrics() ?? []), ...this.#limits.metrics()]);
  }
}
