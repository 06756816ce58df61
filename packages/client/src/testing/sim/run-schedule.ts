/**
 * Runs all of `failover/` against modeled members and paths, under the faults and calls that a seed draws, and checks the
 * rules in `docs/internals/failover.md`.
 */
import { EtcdError, EtcdErrors, KV, Lease, LeaseKeepAliveRequest } from "@kvorum/proto";
import { isOutcomeUnknown } from "../../diagnostics/errors.ts";
import { Invoker } from "../../failover/invoker.ts";
import { ModelCluster, SERVER_KINDS } from "./model-cluster.ts";
import { DECLINES, ModelPath, PROXIES, REPLACEMENTS } from "./model-path.ts";
import { ModelPool } from "./model-pool.ts";
import { VirtualTime } from "./virtual-time.ts";

/** Faults and calls begin within this time. */
const ACTIVE_MS = 3000;
const FAULT_MS_MAX = 4000;
/** A call with this timeout outlasts every fault but the permanent one of a single member. */
const LONG_TIMEOUT_MS = 25_000;
const RENEWAL_INTERVAL_MS = 300;
const CALLBACK_ERROR = "the application's callback has failed";

interface Call {
  readonly key: string;
  readonly kind: "read" | "write" | "repeatable write";
  readonly timeoutMs: number;
  readonly abort: AbortController;
  wasReported: boolean;
  result?: { readonly elapsedMs: number; readonly error?: unknown };
}

export interface Outcome {
  /** Each starts with the name of its rule. */
  readonly violations: readonly string[];
  readonly log: readonly string[];
}

class Schedule {
  readonly log: string[] = [];
  readonly #time: VirtualTime;
  readonly #cluster: ModelCluster;
  readonly #paths: readonly ModelPath[];
  readonly #pool: ModelPool;
  readonly #invoker: Invoker;
  readonly #calls: Call[] = [];
  #callbacksThrow = false;
  /** The violations of the stream, or undefined while it runs. */
  #streamResult: string[] | undefined = [];

  constructor(time: VirtualTime) {
    this.#time = time;
    this.#cluster = new ModelCluster(time.pick([...SERVER_KINDS, "Kvorum", "Kvorum"]), time);
    this.#paths = this.#drawPaths();
    this.#pool = new ModelPool(this.#cluster, this.#paths, (line) => this.#note(line));
    const options = {
      endpoints: this.#paths.map(({ name }) => name),
      balancing: time.pick(["roundRobin", "ordered"] as const),
      guard: () => () => Promise.resolve().then(() => this.#callBack()),
      log: () => this.#callBack(),
    };
    this.#invoker = new Invoker(options, this.#pool);
    this.#invoker.useTokens(() =>
      Promise.resolve().then(() => (this.#callBack(), this.#cluster.token)),
    );
  }

  async run(hasStream: boolean, isSlow: boolean): Promise<string[]> {
    const time = this.#time;
    // A slow cluster has no fault.
    if (isSlow) this.#cluster.delayMs = time.between(500, 3000);
    const faultAt = isSlow ? 0 : this.#planMemberFault();
    for (let count = isSlow ? 0 : time.between(0, 2); count > 0; count--)
      this.#planOtherFault(faultAt);
    for (let count = time.between(4, 10); count > 0; count--) this.#planCall(faultAt);
    if (hasStream) this.#planStream(faultAt);
    const isOverdue = (): boolean => time.elapsedMs > 2 * LONG_TIMEOUT_MS;
    const isDone = (): boolean =>
      this.#streamResult !== undefined && this.#calls.every(({ result }) => result);
    await time.runUntil(() => isDone() || isOverdue());
    const violations = this.#calls.flatMap((call) => this.#checkPatience(call));
    violations.push(...(this.#streamResult ?? ["a stream resumes: it has had no response"]));
    if (isSlow) violations.push(...this.#calls.flatMap((call) => this.#checkLoad(call)));
    // An endpoint has its connection, a spare, and one that confirms a fault on each.
    if (this.#countOpen() > 4 * this.#paths.length) {
      violations.push(`closing is final: ${this.#countOpen()} connections have accumulated`);
    }
    this.#invoker.close();
    time.after(1, () => undefined);
    const closedAt = time.elapsedMs;
    await time.runUntil(() => time.elapsedMs > closedAt);
    const open = this.#countOpen();
    if (open + time.clientTimers > 0) {
      violations.push(
        `closing is final: ${open} connections and ${time.clientTimers} timers are left`,
      );
    }
    // A member that recovers applies the requests that it holds.
    for (const member of this.#cluster.members) member.setState("up");
    await time.runUntil(isOverdue);
    return [...violations, ...this.#calls.flatMap((call) => this.#checkEffect(call))];
  }

  #countOpen(): number {
    return this.#pool.opened.filter(({ isClosed }) => !isClosed).length;
  }

  #note(line: string): void {
    this.log.push(`${this.#time.elapsedMs} ms: ${line}`);
  }

  #callBack(): void {
    if (this.#callbacksThrow && this.#time.chance(0.3)) throw new Error(CALLBACK_ERROR);
  }

  #drawPaths(): ModelPath[] {
    const [time, cluster] = [this.#time, this.#cluster];
    const kind = time.pick(["a list", "a list", "a TCP balancer", ...Object.keys(PROXIES)]);
    const proxy = PROXIES[kind];
    const isPerMember = kind === "a list" || proxy?.isGrpcProxy || (proxy && time.chance(0.2));
    this.#note(`${cluster.kind} through ${kind}${isPerMember ? " per member" : ""}`);
    if (!isPerMember) return [new ModelPath("balancer:2379", cluster, cluster.members, proxy)];
    return cluster.members.map(
      (member) =>
        new ModelPath(proxy ? `proxy${member.id}:2379` : member.url, cluster, [member], proxy),
    );
  }

  #at(timeMs: number, text: string, run: () => void): void {
    this.#time.after(timeMs, () => {
      this.#note(text);
      run();
    });
  }

  /** Returns the time of the fault. */
  #planMemberFault(): number {
    const [time, cluster] = [this.#time, this.#cluster];
    const member = time.chance(0.5) ? cluster.leader! : time.pick(cluster.members);
    const state = time.pick(["dead", "dead", "frozen", "cut off"] as const);
    const at = time.between(0, ACTIVE_MS);
    this.#at(at, `member ${member.id} is ${state}`, () => cluster.setState(member, state));
    if (time.chance(0.6)) {
      const endAt = at + time.between(100, FAULT_MS_MAX);
      this.#at(endAt, `member ${member.id} is up`, () => cluster.setState(member, "up"));
    }
    return at;
  }

  /** Bugs need several events to coincide, so most are close to the member's fault. */
  #drawTime(faultAt: number): number {
    const time = this.#time;
    return time.chance(0.6)
      ? Math.max(0, faultAt + time.between(-40, 20))
      : time.between(0, ACTIVE_MS);
  }

  #planOtherFault(faultAt: number): void {
    const [time, cluster] = [this.#time, this.#cluster];
    const [at, path] = [this.#drawTime(faultAt), time.pick(this.#paths)];
    const kinds = ["token", "epoch", "callbacks", "close"] as const;
    const kind = time.pick(
      path.proxy ? [...kinds, "status", "status", "status", "GOAWAY", "limit"] : kinds,
    );
    if (kind === "token")
      this.#at(at, "a new token is needed", () => (cluster.token = `token ${at}`));
    if (kind === "epoch") this.#at(at, "the epoch changes", () => cluster.changeEpoch());
    if (kind === "callbacks") this.#at(at, "callbacks throw", () => (this.#callbacksThrow = true));
    if (kind === "close")
      this.#at(at + time.between(0, 500), "close()", () => this.#invoker.close());
    if (kind === "limit") path.streamsMax = time.between(4, 8);
    if (kind === "GOAWAY")
      this.#at(at, "GOAWAY", () => path.onGoAway.forEach((listener) => listener()));
    if (kind !== "status") return;
    const forwards = time.chance(0.6);
    const status = time.pick(forwards ? REPLACEMENTS : DECLINES);
    const glitch = { status, forwards, probability: time.pick([0.3, 1]) };
    this.#at(at, `${path.name} responds "${status.message}"`, () => (path.glitch = glitch));
    const endAt = at + time.between(10, FAULT_MS_MAX);
    this.#at(endAt, `${path.name} works`, () => (path.glitch = undefined));
  }

  #planCall(faultAt: number): void {
    const time = this.#time;
    const call: Call = {
      key: `k${this.#calls.length}`,
      kind: time.pick(["read", "write", "write", "write", "repeatable write"] as const),
      timeoutMs:
        time.chance(0.7) || this.#cluster.delayMs > 0 ? LONG_TIMEOUT_MS : time.between(10, 2000),
      abort: new AbortController(),
      wasReported: false,
    };
    this.#calls.push(call);
    const { key, kind, timeoutMs, abort } = call;
    const at = this.#drawTime(faultAt);
    if (time.chance(0.1))
      this.#at(at + time.between(1, 500), `${key} is aborted`, () => abort.abort());
    this.#at(at, `${key} is a ${kind} with ${timeoutMs} ms`, () => {
      const onOutcomeUnknown = (): void => {
        call.wasReported = true;
        this.#callBack();
      };
      const options = { timeoutMs, signal: abort.signal, onOutcomeUnknown };
      const [request, retry] = [
        { key: Buffer.from(key) },
        kind === "write" ? "nonRepeatable" : "repeatable",
      ] as const;
      const end = (error?: unknown): void => {
        call.result = { elapsedMs: time.elapsedMs - at, error };
        this.#note(`${key} ends: ${(error as Error | undefined)?.message ?? "OK"}`);
      };
      const sent =
        kind === "read"
          ? this.#invoker.unary(KV.range, request, retry, options)
          : this.#invoker.unary(KV.put, request, retry, options);
      sent.then(() => end(), end);
    });
  }

  #planStream(faultAt: number): void {
    this.#streamResult = undefined;
    const end = (error?: unknown): void => {
      const isExcused = error === undefined || hasCause(error, CALLBACK_ERROR);
      const { message } = (error ?? {}) as Partial<Error>;
      this.#note(`the stream ends: ${message ?? "OK"}`);
      this.#streamResult = isExcused ? [] : [`a stream resumes: it has failed with "${message}"`];
    };
    this.#at(this.#drawTime(faultAt), "a stream starts", () => {
      this.#renewUntil(faultAt + 2 * RENEWAL_INTERVAL_MS).then(end, end);
    });
  }

  /** Ends with the first response after that time, or with the client. */
  async #renewUntil(endAt: number): Promise<void> {
    let since = Infinity;
    let renew: (() => void) | undefined;
    const stream = this.#invoker.bidiStream(
      Lease.leaseKeepAlive,
      {},
      {
        onOpen: ({ write }) => {
          renew = () => {
            since = performance.now();
            write(LeaseKeepAliveRequest.create({}));
          };
          renew();
        },
        onClose: () => (renew = undefined),
        waitingSince: () => since,
      },
    );
    for await (const _ of stream.responses(this.#invoker.scope({}))) {
      if (this.#time.elapsedMs > endAt) return;
      since = Infinity;
      const own = renew;
      this.#time.after(RENEWAL_INTERVAL_MS, () => own === renew && renew?.());
    }
  }

  #checkPatience({ key, kind, timeoutMs, abort, result }: Call): string[] {
    if (result === undefined) return [`a call ends at its deadline: ${key} has not`];
    const { error, elapsedMs } = result;
    if (elapsedMs > timeoutMs + 10)
      return [`a call ends at its deadline: ${key} took ${elapsedMs} ms`];
    if (error === undefined || (elapsedMs >= timeoutMs && timeoutMs < LONG_TIMEOUT_MS)) return [];
    const isCanceled = error instanceof EtcdError && error.is(EtcdErrors.contextCanceled);
    if (isCanceled && (abort.signal.aborted || this.#invoker.isClosed)) return [];
    if (hasCause(error, CALLBACK_ERROR)) return [];
    const ids = this.#pool.attempts.get(key) ?? [];
    const cannotResend = ids.includes(undefined) || this.#cluster.hasChangedEpoch;
    if (kind === "write" && cannotResend && isOutcomeUnknown(error)) return [];
    return [
      `a call waits through transient errors: ${key} has failed with "${(error as Error).message}"`,
    ];
  }

  /** Behind a proxy that balances requests, the client cannot tell a slow cluster from one failed member. */
  #checkLoad({ key }: Call): string[] {
    const count = this.#pool.attempts.get(key)?.length ?? 0;
    if (count <= 1 || this.#paths[0]!.balancesRequests) return [];
    return [`slowness adds no load: ${key} was sent ${count} times`];
  }

  #checkEffect({ key, kind, result, wasReported }: Call): string[] {
    if (kind === "read" || result === undefined) return [];
    const count = this.#cluster.applied.get(key) ?? 0;
    if (result.error === undefined && count === 0)
      return [`a success is true: ${key} was not applied`];
    if (
      result.error !== undefined &&
      count > 0 &&
      !(isOutcomeUnknown(result.error) && wasReported)
    ) {
      return [`"not applied" is true: ${key} was applied`];
    }
    const ids = this.#pool.attempts.get(key) ?? [];
    const repeats = this.#paths.flatMap((path) => path.repeats).filter((other) => other === key);
    // Without an ID, etcd's Go client is exposed to the same repeats. A restore erases the record of a first copy.
    const isExposed = ids.includes(undefined) || this.#cluster.hasChangedEpoch;
    const allowed =
      kind === "repeatable write" && wasReported ? Infinity : 1 + (isExposed ? repeats.length : 0);
    return count > allowed ? [`a call keeps one write ID: ${key} was applied ${count} times`] : [];
  }
}

function hasCause(error: unknown, message: string): boolean {
  return (
    error instanceof Error && (error.message.includes(message) || hasCause(error.cause, message))
  );
}

export async function runSchedule(seed: number): Promise<Outcome> {
  const time = new VirtualTime(seed);
  const uninstall = time.install();
  try {
    const schedule = new Schedule(time);
    return { violations: await schedule.run(seed % 3 === 0, seed % 10 === 5), log: schedule.log };
  } finally {
    uninstall();
  }
}
