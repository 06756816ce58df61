/** Counts and logs the connections and calls that an overloaded server rejects. */
import type { Clock, Log } from "../../base/env/env.ts";

/** Log message and remedy, keyed by metric label. */
const REASONS = {
  client_connections: [
    "closed a client connection: too many connections for the open file limit",
    "find the client that leaks connections, or raise the limit (ulimit -n, LimitNOFILE)",
  ],
  connection_memory: [
    "closed a client connection: too many connections for the member's memory",
    "find the client that leaks connections, or give the member more memory",
  ],
  stream_memory: [
    "canceled the newest watchers or streams of a connection: it holds too many for the member's memory",
    "make the client close those that it no longer needs, or give the member more memory",
  ],
  peer_connections: [
    "closed a connection to the peer port: too many connections",
    "allow only members to reach the peer port",
  ],
  metrics_connections: [
    "closed a connection to the metrics port: too many connections",
    "find the scraper that leaks connections",
  ],
  handshakes: [
    "closed a connection: too many unfinished handshakes",
    "find the client that connects without completing its handshake",
  ],
  accept: ["failed to accept a connection", "check the system limits on open files and memory"],
  streams: [
    "rejected an RPC: too many concurrent streams on its connection",
    "spread the RPCs over more connections, raise --max-concurrent-streams if it is set, or give the member more memory",
  ],
  stream_limit: [
    "a client connection reached its stream limit: its new RPCs wait until a stream closes",
    "make the client close the watches that it no longer needs, or use more connections",
  ],
  cancellations: [
    "delaying the new RPCs of a connection: its client cancels too many RPCs right after sending them",
    "make the client wait for its RPCs, or give them longer deadlines",
  ],
  connection_limits: [
    "closed a connection that exceeded a transport limit",
    "fix the client; the `cause` field names the limit",
  ],
  request_memory: [
    "rejected an RPC: the memory budget for connections is exhausted",
    "send fewer large requests at a time, or give the member more memory",
  ],
  unread_response: [
    "canceled an RPC to reclaim memory: its client is not reading the response or finishing the request",
    "make the client read or cancel its RPCs, or give the member more memory",
  ],
  read_too_large: [
    "rejected a read: its response would exhaust the member's memory",
    "read large ranges in pages, or give the member more memory",
  ],
  read_queue: [
    "an RPC timed out or was canceled while waiting for memory",
    "read large ranges in pages, or give the member more memory",
  ],
} as const;

export type RejectionReason = keyof typeof REASONS;

export type OnRejection = (reason: RejectionReason, address: string, cause?: string) => void;

/** The minimum time between two log lines with the same reason. */
export const LOG_INTERVAL_MS = 10_000;

export class Rejections {
  readonly totals: Map<string, number> = new Map(Object.keys(REASONS).map((name) => [name, 0]));
  readonly #clock: Clock;
  readonly #log: Pick<Log, "warn">;
  /** For each recently logged reason: the number of rejections since then, and the details of the latest. */
  readonly #unlogged = new Map<RejectionReason, Unlogged>();

  constructor(clock: Clock, log: Pick<Log, "warn">) {
    this.#clock = clock;
    this.#log = log;
  }

  readonly add: OnRejection = (reason, address, cause) => {
    this.totals.set(reason, this.totals.get(reason)! + 1);
    const previous = this.#unlogged.get(reason);
    const count = (previous?.count ?? 0) + 1;
    this.#unlogged.set(reason, { count, "remote-addr": address, ...(cause && { cause }) });
    if (previous === undefined) this.#flush(reason);
  };

  #flush(reason: RejectionReason): void {
    const fields = this.#unlogged.get(reason)!;
    if (fields.count === 0) {
      this.#unlogged.delete(reason);
      return;
    }
    const [message, remedy] = REASONS[reason];
    this.#log.warn(message, { reason, ...fields, remedy });
    this.#unlogged.set(reason, { count: 0 });
    this.#clock.setTimer(LOG_INTERVAL_MS, () => this.#flush(reason));
  }
}

interface Unlogged {
  readonly count: number;
  readonly "remote-addr"?: string;
  readonly cause?: string;
}
