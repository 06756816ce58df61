import {
  type ClientPressure,
  Compare_CompareResult,
  Compare_CompareTarget,
  EtcdError,
  GrpcCode,
  type MemberFault,
  MEMORY_REFUSAL,
  type MemoryDetails,
  type MemoryUsage,
  type TxnRequest,
} from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import type { Log } from "../../base/env/env.ts";
import type { ProcessMemory } from "../../base/env/process-memory.ts";
import {
  MEMORY_KINDS,
  type MemorySizes,
  NO_MEMORY,
  usedFraction,
} from "../../base/memory/memory-sizes.ts";
import { formatId } from "../../store/membership/member.ts";
import { counter, gauge, labels, type MetricFamily } from "../../base/metrics/metric-family.ts";
import type { DeletionSize } from "../../store/mvcc/txn/deletion-size.ts";
import type { MemoryReport } from "../interfaces.ts";
import { MemoryBudget } from "./memory-budget.ts";
import type { MemoryReclaimer } from "./memory-reclaimer.ts";
import { PeerMemory, type PeerMemoryOptions } from "./peer-memory.ts";

export interface MemoryShortage {
  /** 0 if it is unknown. */
  readonly budgetBytes: number;
  /** True if only freeing heap helps. */
  readonly isHeapOnly: boolean;
  readonly isExhausted: boolean;
}

/** The state of the cluster's memory, as the leader's routines see it. */
export interface MemoryPressure {
  /** Defined while the data takes so much of a voter's memory that writes will soon be rejected, or already are. */
  readonly shortage: MemoryShortage | undefined;
}

const MIB = 1024 * 1024;
/** Memory is low from this fraction of a budget on. */
const WARNING_RATIO = 0.8;
/** A level ends this far below its threshold, so that it does not flap. */
const HYSTERESIS = 0.05;
/** Updates of existing keys are accepted up to this fraction. */
const UPDATE_RATIO_MAX = 1.05;
/** A non-voter stops when the voters' data reaches this fraction, which never happens if it has their memory. */
const NON_VOTER_RATIO_MAX = 1.12;
/** Its own data may be larger for a while, because it may not have compacted yet. */
const LAGGING_RATIO_MAX = 1.2;
const ADVICE_STEP_BYTES = 64 * MIB;
/** A live restore fails at this fraction, so that a full member can still restore a small snapshot. */
const RESTORING_RATIO_MAX = 1.1;
/** Peers get a new report once a size has changed by this fraction, and by at least a MiB. */
const REPORTED_CHANGE = 0.05;
/** A rewritten value is read, encoded as a record, and copied into a checkpoint. */
const REWRITE_COPIES = 3;

/** The memory of the process that runs a member. */
export interface LocalMemory {
  readonly process: ProcessMemory;
  readonly limits: MemorySizes;
  readonly clients: {
    readonly used: MemorySizes;
    /** Defined while some clients are restrained: what the others hold. */
    readonly unrestrained: MemorySizes | undefined;
    readonly pressure: ClientPressure | undefined;
    readonly refusedWatchers: number;
    setBudget(budget: MemorySizes): void;
  };
  /** Receives the memory that a single read may take. */
  readonly onSpare: (bytes: number) => void;
}

export interface MemoryGuardOptions extends PeerMemoryOptions {
  readonly memberId: bigint;
  readonly name: string;
  /** Without it, the member heeds only its peers. */
  readonly local: LocalMemory | undefined;
  readonly reclaimer: Pick<MemoryReclaimer, "tick"> | undefined;
  /** Undefined until the member has applied its own addition. */
  readonly isLearner: () => boolean | undefined;
  readonly measureData: () => MemorySizes;
  /** The buffers that the current index holds. */
  readonly indexBytes: () => number;
  readonly watcherBytes: () => number;
  /** Runs on every tick while this member's memory is low. */
  readonly expediteCompactions: () => void;
  /** Takes the member out of Raft. It runs on the tick after `outgrown` resolves. */
  readonly halt: (message: string) => void;
  readonly log: Log;
}

/**
 * Rejects the writes that would make a voter's replicated data outgrow its memory.
 *
 * Every member holds the whole index. An entry that does not fit ends a member, ends it again at each replay, and ends all the
 * members of the same size together. Rejecting it during apply is no option, because apply must not depend on local state, and the
 * process's resident size is no guide, because it includes garbage and caches. So the guard counts, and acts before the proposal.
 *
 * Each member computes its level from its `MemoryBudget`, and sends it to its peers (`PeerMemory`):
 *
 *     ok ⇄ low (compact early) ⇄ exhausted (reject what grows the data)
 *
 * Invariants:
 *
 * 1. While a connected voter is exhausted, every member that has its report rejects new keys and leases. The budget leaves a
 *    margin for the writes that are admitted while the report travels.
 * 2. Deletions, revocations and compactions remain possible, so that the state can end. Only a single entry that would not fit
 *    the member with the least room is rejected.
 * 3. Only voters stop writes. A learner or a read replica that is too small stops serving instead.
 * 4. The growth of clients alone never changes the level (`MemoryBudget.reserve`). `ClientMemory` restrains them.
 * 5. A level ends only well below its threshold, so that clients do not see it flap.
 *
 * The guard keeps no totals: each tick derives the level from the store and from `ClientMemory`, which checks its own.
 */
export class MemoryGuard implements MemoryPressure {
  /** Set once this non-voter has stopped, which only a restart undoes. */
  fault: MemberFault | undefined = undefined;
  readonly #options: MemoryGuardOptions;
  readonly #peers: PeerMemory;
  readonly #outgrown = Promise.withResolvers<void>();
  #budget: MemoryBudget | undefined;
  #reserved = NO_MEMORY;
  #level: MemoryReport["level"] = "ok";
  #own: MemoryReport;
  /** The reports of the connected voters that are short of memory, including this member. */
  #shortVoters: readonly MemoryReport[] = [];
  #writeError: string | undefined;
  #rejectedWrites = 0;
  #isHalted = false;
  /** The number of collections when the index of a live restore first seemed too large. */
  #oversizedSince: number | undefined;

  constructor(options: MemoryGuardOptions) {
    this.#options = options;
    this.#peers = new PeerMemory(options);
    this.#own = { id: formatId(options.memberId), level: "ok" };
    this.#update();
  }

  get shortage(): MemoryPressure["shortage"] {
    if (this.#shortVoters.length === 0) return undefined;
    const budgets = this.#shortVoters.flatMap(({ budgetBytes }) => budgetBytes ?? []);
    return {
      budgetBytes: Math.min(...budgets),
      isHeapOnly: this.#shortVoters.every(({ budgetKind }) => budgetKind === "heap"),
      isExhausted: this.#writeError !== undefined,
    };
  }

  /** The error of puts, while they are rejected. */
  get writeError(): string | undefined {
    return this.#writeError;
  }

  /** Resolves when `fault` is set. Clients must then be disconnected, or the halt would end their watches for good. */
  get outgrown(): Promise<void> {
    return this.#outgrown.promise;
  }

  /** Present only while this member is short of memory. */
  get details(): MemoryDetails | undefined {
    const { local, watcherBytes } = this.#options;
    const [budget, clients] = [this.#budget, local?.clients.pressure];
    if (budget === undefined) return undefined;
    const isDataLarge = this.#level !== "ok" || budget.ratio >= WARNING_RATIO;
    if (!isDataLarge && clients === undefined) return undefined;
    return {
      ...budget.tightest,
      reservedBytes: Math.round(budget.bindingReservedBytes),
      watcherBytes: watcherBytes(),
      rejectsWrites: this.#own.level === "exhausted",
      rejectsWatchers: clients?.cause === "streams",
      isDataLarge,
      ...(clients && { clients }),
    };
  }

  /** Throws if a voter has no memory for more keys, versions or leases. `txn` is the request, if it is one. */
  checkWrite(txn?: TxnRequest): void {
    if (this.#writeError === undefined) return;
    const growth = txn === undefined ? "keys" : classifyGrowth(txn);
    const acceptsUpdates = this.#shortVoters.every(
      (report) => report.level !== "exhausted" || report.acceptsUpdates === true,
    );
    if (growth === "compaction" || (growth === "update" && acceptsUpdates)) return;
    this.#reject(this.#writeError);
  }

  /** Throws if a deletion does not fit. It would end a member, and again whenever that replays it. */
  checkDeletion({ keys, heapBytes, totalBytes }: DeletionSize): void {
    this.#checkEntry({ heap: heapBytes, process: totalBytes }, (ratio) => {
      // The advice leaves room for the garbage of one part while the next is deleted.
      const advised = Math.max(1, Math.floor(keys / ratio / 4));
      return `delete ${keys} keys in one revision; delete ranges of up to ${advised} keys, or use kvorumctl del --in-batches`;
    });
  }

  /** Like `checkDeletion`, for the values that `ignore_value` writes again. */
  checkRewrite(bytes: number): void {
    this.#checkEntry(
      { heap: 0, process: bytes * REWRITE_COPIES },
      () => `rewrite ${bytes} bytes of values in one revision; split the transaction`,
    );
  }

  /** Throws if the learner has stopped, or would as a voter stop the writes that the cluster now accepts. */
  checkPromotion(id: bigint): void {
    const { peer, report } = this.#peers.list().find((each) => each.peer.id === id) ?? {};
    if (peer === undefined || report?.nonVoter === undefined) return;
    if (report.nonVoter === "full" && this.#writeError !== undefined) return;
    throw new EtcdError(
      GrpcCode.FailedPrecondition,
      `${MEMORY_REFUSAL}the data does not fit member ${quote(peer.name || report.id)}; restart it with more memory before you promote it`,
    );
  }

  /** Throws once the index of a live restore no longer fits beside the current one. */
  checkSecondIndex(): void {
    const { local, measureData, indexBytes } = this.#options;
    if (local === undefined) return;
    const { process, limits } = local;
    const data = measureData();
    const secondBytes = Math.max(0, process.sample().indexBytes - indexBytes());
    const budget = new MemoryBudget(limits, { ...data, process: data.process + secondBytes });
    if (budget.ratio < RESTORING_RATIO_MAX) {
      this.#oversizedSince = undefined;
      return;
    }
    // The sample includes garbage, such as the index of an earlier attempt.
    if (this.#oversizedSince === undefined) process.collect();
    this.#oversizedSince ??= process.collections;
    if (process.collections === this.#oversizedSince) return;
    this.#oversizedSince = undefined;
    throw exhausted(this.#describe(budget.tightest, "restore the snapshot offline"));
  }

  exchange(report: MemoryReport): MemoryReport {
    this.#peers.receive(report);
    this.#update();
    return this.#own;
  }

  tick(nowMs: number): void {
    const { local, reclaimer, halt, expediteCompactions } = this.#options;
    if (this.fault !== undefined && !this.#isHalted) {
      this.#isHalted = true;
      halt(this.fault.message);
    }
    this.#update();
    this.#peers.tick(nowMs, this.#own);
    if (local === undefined) return;
    if (this.#level !== "ok") expediteCompactions();
    reclaimer?.tick(nowMs, new MemoryBudget(local.limits, this.#budget!.data), local.clients.used);
  }

  metrics(): MetricFamily[] {
    const clients = this.#options.local?.clients;
    return memoryMetrics({
      budget: this.#budget,
      clients: clients?.used ?? NO_MEMORY,
      isRejecting: {
        write: this.#writeError !== undefined,
        watch: clients?.pressure?.cause === "streams",
      },
      rejected: { write: this.#rejectedWrites, watch: clients?.refusedWatchers ?? 0 },
    });
  }

  #checkEntry(sizes: MemorySizes, describe: (ratio: number) => string): void {
    const [tightest] = [
      { name: this.#options.name, report: this.#own },
      // A member that is down applies the entry when it returns.
      ...this.#peers.list().map(({ peer, report }) => ({ name: peer.name, report })),
    ]
      .flatMap(({ name, report: { spare, nonVoter } }) =>
        spare && nonVoter !== "stopped" ? [{ name, ratio: usedFraction(sizes, spare) }] : [],
      )
      .sort((a, b) => b.ratio - a.ratio);
    if (tightest === undefined || tightest.ratio <= 1) return;
    const { name, ratio } = tightest;
    this.#reject(`${MEMORY_REFUSAL}member ${quote(name)} cannot ${describe(ratio)}`);
  }

  #reject(message: string): never {
    this.#rejectedWrites++;
    throw exhausted(message);
  }

  #update(): void {
    const { local, log } = this.#options;
    const voters = this.#peers
      .list()
      .flatMap(({ peer, report, isConnected }) => (isConnected && !peer.isLearner ? [report] : []));
    if (local !== undefined) this.#measure(local, voters);
    this.#shortVoters = [this.#own, ...voters].filter(({ level }) => level !== "ok");
    const error = this.#shortVoters.find(({ level }) => level === "exhausted")?.error;
    if (error === this.#writeError) return;
    this.#writeError = error;
    if (error === undefined) log.info("memory is available again; accepting writes");
    else log.warn("rejecting puts and lease grants", { reason: error });
  }

  #measure({ limits, clients, onSpare }: LocalMemory, voters: readonly MemoryReport[]): void {
    const { measureData, isLearner } = this.#options;
    const lists = voters.flatMap((report) => (report.voters ? [report.voters] : []));
    const isNonVoter =
      (isLearner() ?? lists.length > 0) && !lists.some((ids) => ids.includes(this.#own.id));
    const unreserved = new MemoryBudget(limits, measureData());
    const held = clients.unrestrained ?? clients.used;
    const reserved = new MemoryBudget(limits, unreserved.data, this.#reserved).reserve(held);
    this.#reserved = reserved.reserved;
    const budget = isNonVoter ? unreserved : reserved;
    this.#budget = budget;
    this.#setLevel(budget, unreserved);
    clients.setBudget(reserved.forClients);
    const spare = budget.spare(clients.used);
    onSpare(spare.process);
    const report = isNonVoter ? this.#judgeNonVoter(budget, voters) : this.#report(budget, spare);
    if (differs(report, this.#own)) this.#own = report;
  }

  #setLevel({ ratio, tightest, hasReachedClients }: MemoryBudget, unreserved: MemoryBudget): void {
    const before = this.#level;
    // Low memory starts early compactions, which the growth of clients must not cause.
    const isForData = before !== "ok" || hasReachedClients;
    const isLow = reaches(isForData ? ratio : unreserved.ratio, WARNING_RATIO, before !== "ok");
    this.#level = reaches(ratio, 1, before === "exhausted") ? "exhausted" : isLow ? "low" : "ok";
    if (this.#level !== "low" || before !== "ok") return;
    this.#options.log.warn("memory is running low", {
      "needed-bytes": tightest.neededBytes,
      "budget-bytes": tightest.budgetBytes,
      reason: this.#describe(tightest),
    });
  }

  #report({ data, ratio, tightest }: MemoryBudget, spare: MemorySizes): MemoryReport {
    const { budgetBytes, kind: budgetKind } = tightest;
    const voters = this.#options
      .peers()
      .flatMap((peer) => (peer.isLearner ? [] : [formatId(peer.id)]));
    const report = {
      id: this.#own.id,
      level: this.#level,
      data,
      spare,
      budgetBytes,
      budgetKind,
      voters,
    };
    if (this.#level !== "exhausted") return report;
    const acceptsUpdates = ratio < UPDATE_RATIO_MAX;
    return { ...report, error: this.#describe(tightest), acceptsUpdates };
  }

  #judgeNonVoter(budget: MemoryBudget, voters: readonly MemoryReport[]): MemoryReport {
    // A snapshot arrives all at once, so a new member must stop before it loads one that does not fit.
    const [expected] = voters
      .flatMap(({ data }) => (data ? [new MemoryBudget(budget.limits, data)] : []))
      .sort((a, b) => a.ratio - b.ratio);
    const larger = expected && expected.ratio > budget.ratio ? expected : budget;
    const isTooSmall =
      (expected?.ratio ?? 0) >= NON_VOTER_RATIO_MAX || budget.ratio >= LAGGING_RATIO_MAX;
    if (isTooSmall) this.#stopServing(larger.tightest);
    const nonVoter = this.fault ? "stopped" : larger.ratio >= 1 ? "full" : undefined;
    // Neither its level nor its clients may restrict the voters.
    const spare = budget.spare(NO_MEMORY);
    return { id: this.#own.id, level: "ok", spare, ...(nonVoter && { nonVoter }) };
  }

  /** The advice follows the voters' data, which goes on growing, and leaves the member below its warning level. */
  #stopServing(usage: MemoryUsage): void {
    const hadStopped = this.fault !== undefined;
    const factor = usage.neededBytes / usage.budgetBytes / (WARNING_RATIO - HYSTERESIS);
    const advised = Math.ceil((factor * usage.limitBytes) / ADVICE_STEP_BYTES) * ADVICE_STEP_BYTES;
    const message = `the cluster's data does not fit its ${describeLimit(usage)}, which should be at least ${advised / MIB} MiB`;
    this.fault = { kind: "outOfMemory", message };
    if (hadStopped) return;
    this.#options.log.error("this non-voting member has stopped serving", {
      reason: message,
      remedy: describeRestart(usage),
    });
    this.#outgrown.resolve();
  }

  #describe(usage: MemoryUsage, remedy = "delete keys or revoke leases, then compact"): string {
    const mib = Math.ceil((this.#budget?.bindingReservedBytes ?? 0) / MIB);
    const clients = mib > 0 ? `, of which its clients need ${mib} MiB` : "";
    return `${MEMORY_REFUSAL}member ${quote(this.#options.name)} is near its ${describeLimit(usage)}${clients}; ${remedy}, or ${describeRestart(usage)}`;
  }
}

function describeLimit({ kind, limitBytes }: MemoryUsage): string {
  return `${kind === "heap" ? "heap" : "memory"} limit of ${Math.round(limitBytes / MIB)} MiB`;
}

function describeRestart({ kind }: MemoryUsage): string {
  return `restart it with ${kind === "heap" ? "a larger heap (--max-old-space-size in NODE_OPTIONS)" : "more memory"}`;
}

function differs(a: MemoryReport, b: MemoryReport): boolean {
  const haveMoved = (now = NO_MEMORY, before = NO_MEMORY): boolean =>
    MEMORY_KINDS.some(
      (kind) => Math.abs(now[kind] - before[kind]) > Math.max(MIB, before[kind] * REPORTED_CHANGE),
    );
  return (
    a.level !== b.level ||
    a.acceptsUpdates !== b.acceptsUpdates ||
    a.nonVoter !== b.nonVoter ||
    a.voters?.join() !== b.voters?.join() ||
    haveMoved(a.data, b.data) ||
    haveMoved(a.spare, b.spare)
  );
}

function reaches(ratio: number, threshold: number, hadReached: boolean): boolean {
  return ratio >= (hadReached ? threshold - HYSTERESIS : threshold);
}

/** Clients know this code from a full quota: nothing was written, and they do not retry at once. */
function exhausted(message: string): EtcdError {
  return new EtcdError(GrpcCode.ResourceExhausted, message);
}

type ByRequest<Value> = Readonly<Record<"write" | "watch", Value>>;

interface MemoryFigures {
  /** Undefined if the guard is off. */
  readonly budget: MemoryBudget | undefined;
  readonly clients: MemorySizes;
  readonly isRejecting: ByRequest<boolean>;
  readonly rejected: ByRequest<number>;
}

function memoryMetrics(figures: MemoryFigures): MetricFamily[] {
  const { budget, clients, isRejecting, rejected } = figures;
  const byKind = (sizes: MemorySizes | undefined) =>
    sizes ? MEMORY_KINDS.map((kind) => [labels({ kind }), sizes[kind]] as const) : [];
  const byRequest = (values: ByRequest<boolean | number>) =>
    Object.entries(values).map(([request, n]) => [labels({ request }), Number(n)] as const);
  return [
    gauge(
      "kvorum_memory_needed_bytes",
      "Memory that the runtime and the replicated data need, on the heap or in the whole process.",
      byKind(budget?.needed),
    ),
    gauge(
      "kvorum_memory_data_bytes",
      "The part of kvorum_memory_needed_bytes that is for keys, versions and leases.",
      byKind(budget?.data),
    ),
    gauge(
      "kvorum_memory_budget_bytes",
      "The value of kvorum_memory_needed_bytes on a voter at which the cluster rejects writes.",
      byKind(budget?.budgets),
    ),
    gauge(
      "kvorum_memory_client_bytes",
      "Estimated memory of client connections, streams and watchers.",
      byKind(budget && clients),
    ),
    gauge(
      "kvorum_memory_client_budget_bytes",
      "The memory that the data leaves for client connections, streams and watchers.",
      byKind(budget?.forClients),
    ),
    gauge(
      "kvorum_memory_rejecting",
      "1 while this member rejects writes because a voter is full, or new watchers of the clients that hold the most.",
      byRequest(isRejecting),
    ),
    counter(
      "kvorum_memory_rejections_total",
      "The total number of requests rejected for lack of memory.",
      byRequest(rejected),
    ),
  ];
}

/** kube-apiserver updates this key before each compaction, and does not compact if that fails. */
const COMPACTION_KEY = Buffer.from("compact_rev_key");

/**
 * An `update` is a compare-and-swap of one existing key, which adds a version of a few bytes. Kubernetes needs those to
 * delete objects and to keep its leaders.
 */
type WriteGrowth = "keys" | "update" | "compaction";

/** Classifies a transaction that contains a put by the memory that it can add. */
function classifyGrowth({ compare, success, failure }: TxnRequest): WriteGrowth {
  const key = success.length === 1 ? success[0]!.requestPut?.key : undefined;
  if (key === undefined || failure.some((op) => op.requestRange === undefined)) return "keys";
  if (COMPACTION_KEY.equals(key)) return "compaction";
  const requiresKey = compare.some(
    (each) =>
      each.result === Compare_CompareResult.EQUAL &&
      each.rangeEnd.length === 0 &&
      Buffer.compare(each.key, key) === 0 &&
      ((each.target === Compare_CompareTarget.MOD && (each.modRevision ?? 0) > 0) ||
        (each.target === Compare_CompareTarget.VERSION && (each.version ?? 0) > 0)),
  );
  return requiresKey ? "update" : "keys";
}
