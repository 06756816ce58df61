/**
 * `/debug/requests`: in-flight and recent RPCs, by service and latency. Only the client address and the
 * method are recorded, never the request body, which may contain a password.
 */
import { grpcCodeName } from "@kvorum/proto";
import type { Clock } from "../../base/env/env.ts";
import { formatTimestamp } from "../../base/env/timestamp.ts";
import type { Call, Interceptor } from "../../transport/rpc/service.ts";
import type { HttpDocument } from "./client-http.ts";

/**
 * Lower bounds of the latency buckets. Each bucket has its own history, so that many fast RPCs do not evict
 * the slow ones.
 */
const BUCKETS_MS = [0, 50, 100, 200, 500, 1_000, 10_000, 100_000];
const CALLS_PER_BUCKET = 10;
const ACTIVE_LISTED_MAX = 20;

interface CallRecord {
  readonly call: Pick<Call, "path" | "peer">;
  /** The gRPC status code, or undefined while the RPC is in flight. */
  readonly code: number | undefined;
  readonly durationMs: number;
  readonly startedAtMs: number;
}

/** The RPCs of one service. */
interface ServiceCalls {
  /** In-flight RPCs, with their monotonic start times. */
  readonly active: Map<Call, number>;
  /** The most recent RPCs for each of `BUCKETS_MS`, followed by the failed ones. */
  readonly finished: CallRecord[][];
}

/** Bucket indexes as on etcd's page: -1 for in-flight RPCs, then the latency buckets, then errors. */
const ACTIVE = -1;
const FAILED = BUCKETS_MS.length;
const BUCKET_NAMES = [...BUCKETS_MS.map((ms) => `>=${ms / 1000}s`), "errors"];

export class RecentRequests implements Interceptor {
  readonly #clock: Clock;
  readonly #services = new Map<string, ServiceCalls>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(call: Call): void {
    this.#getService(call).active.set(call, this.#clock.monotonicMs());
  }

  end(call: Call, code: number, _message: string, durationMs: number): void {
    const { active, finished } = this.#getService(call);
    active.delete(call);
    const { path, peer } = call;
    const startedAtMs = this.#clock.wallMs() - durationMs;
    // Do not retain the call itself, because it references the request.
    const record = { call: { path, peer }, code, durationMs, startedAtMs };
    for (const [index, calls] of finished.entries()) {
      const belongs = index === FAILED ? code !== 0 : durationMs >= BUCKETS_MS[index]!;
      if (!belongs) continue;
      calls.push(record);
      if (calls.length > CALLS_PER_BUCKET) calls.shift();
    }
  }

  /**
   * Lists the RPCs of the service and bucket in the `fam` and `b` parameters, newest first. Without `fam`, lists the
   * counts per service.
   */
  read(query: URLSearchParams): HttpDocument {
    const service = this.#services.get(query.get("fam") ?? "");
    const lines =
      service === undefined ? this.#formatOverview() : this.#formatCalls(service, query.get("b"));
    return { type: "text/plain; charset=utf-8", body: `${lines.join("\n")}\n` };
  }

  #getService({ path }: Call): ServiceCalls {
    const name = `grpc.Recv.${path.slice(1, path.lastIndexOf("/"))}`;
    return this.#services.getOrInsertComputed(name, () => ({
      active: new Map(),
      finished: BUCKET_NAMES.map(() => []),
    }));
  }

  #formatOverview(): string[] {
    const services = [...this.#services].sort(([a], [b]) => (a < b ? -1 : 1));
    return [
      `Recorded RPCs per service. List them with ?fam=SERVICE&b=BUCKET; use b=${ACTIVE} for active RPCs.`,
      ...services.map(([name, { active, finished }]) => {
        const counts = finished.map(
          ({ length }, index) => `${index}[${BUCKET_NAMES[index]}]=${length}`,
        );
        return [name, `${ACTIVE}[active]=${active.size}`, ...counts].join(" ");
      }),
    ];
  }

  #formatCalls({ active, finished }: ServiceCalls, bucket: string | null): string[] {
    const index = Number(bucket ?? 0);
    if (index !== ACTIVE) return (finished[index] ?? []).toReversed().map(formatCall);
    const now = { wallMs: this.#clock.wallMs(), monotonicMs: this.#clock.monotonicMs() };
    return [...active].slice(0, ACTIVE_LISTED_MAX).map(([call, startMs]) => {
      const durationMs = now.monotonicMs - startMs;
      const startedAtMs = now.wallMs - durationMs;
      return formatCall({ call, code: undefined, durationMs, startedAtMs });
    });
  }
}

function formatCall({ call, code, durationMs, startedAtMs }: CallRecord): string {
  const duration = `${(durationMs / 1000).toFixed(6)}s`;
  const outcome = code === undefined ? "active" : grpcCodeName(code);
  return [formatTimestamp(startedAtMs), duration, outcome, call.path, call.peer].join(" ");
}
