/**
 * Erases purged values from all members' files. The member that received the request coordinates the others over the
 * peer port. Only an ordinary compaction enters the log.
 *
 * Erasure has two phases. First, all members apply the log and finish the compaction. Only then does any member release
 * its log, since doing so earlier would force a snapshot on a slightly lagging follower. No snapshot taken from that
 * point on contains the values.
 */
import {
  CompactionRequest,
  type EraseRequest,
  EraseResponse,
  EtcdError,
  EtcdErrors,
  GrpcCode,
  ResponseHeader,
} from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { withTimeout } from "../../base/env/with-timeout.ts";
import type { GetCaller } from "../../store/auth/caller.ts";
import type { Log } from "../../base/env/env.ts";
import { toError } from "../../base/lib/error-code.ts";
import { type ClusterMember, formatId } from "../../store/membership/member.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import type { LinearizableReads } from "../../member/log/linearizable-reads.ts";
import type { Proposals } from "../../member/log/proposals.ts";
import type { EraseStep, Transport } from "../../member/interfaces.ts";
import type { Eraser } from "./eraser.ts";

export interface ErasureServiceOptions {
  readonly memberId: bigint;
  readonly state: StateMachine;
  readonly proposals: Pick<Proposals, "submit">;
  readonly reads: Pick<LinearizableReads, "wait">;
  readonly transport: Pick<Transport, "peer">;
  readonly eraser: Pick<Eraser, "run">;
  readonly log: Log;
}

/** A poll returns within this time, well below the peer request timeout. */
const POLL_MS = 1_000;
/** How long a step's result is retained for the next poll. */
const RESULT_RETENTION_MS = 10_000;
const STEPS_MAX = 64;

export class ErasureService {
  readonly #options: ErasureServiceOptions;
  /** Local steps that are running or recently finished. */
  readonly #steps = new Map<string, Promise<void>>();

  constructor(options: ErasureServiceOptions) {
    this.#options = options;
  }

  /** Yields each member's result. The client's permission must already have been checked. */
  async *eraseAll(request: EraseRequest, getCaller: GetCaller): AsyncGenerator<EraseResponse> {
    const { state, reads } = this.#options;
    await reads.wait();
    await this.#compact(request.compactRevision, getCaller);
    const visited = new Set<bigint>();
    // Repeat for members added in the meantime, which may have received the old entries before the leader released
    // them.
    for (;;) {
      const members = state.cluster.members().filter(({ id }) => !visited.has(id));
      if (members.length === 0) return;
      for (const { id } of members) visited.add(id);
      yield* this.#eraseOn(members, request.force);
      await reads.wait();
    }
  }

  /**
   * Compacts to `revision`, unless the store already is, and waits until every member has applied the log and finished its
   * compactions. Returns a sentence for each member that has not.
   */
  async compactAll(
    revision: number,
    getCaller: GetCaller,
  ): Promise<{ compactRevision: number; failures: string[] }> {
    await this.#compact(revision, getCaller);
    const step = { ...this.#position, force: false, phase: "settle" } as const;
    // A member that has not published its client URLs will serve only after it has applied that later entry.
    const members = this.#options.state.cluster
      .members()
      .filter(({ clientURLs }) => clientURLs.length > 0);
    const failures = await Promise.all(
      members.map(async (member) => {
        const error = await this.#runStep(member, step);
        const label = `member ${quote(member.name)} (${formatId(member.id)})`;
        return error === undefined ? [] : [`${label} may still return the old values: ${error}`];
      }),
    );
    return { compactRevision: step.compactRevision, failures: failures.flat() };
  }

  get #position(): Pick<EraseStep, "index" | "compactRevision"> {
    const { applied, store } = this.#options.state;
    return { index: applied.index, compactRevision: Math.max(0, store.compactRevision) };
  }

  /** See `PeerRequests.erase`. */
  async poll(step: EraseStep): Promise<boolean> {
    const key = `${step.phase} ${step.index} ${step.force}`;
    const running = this.#steps.get(key) ?? this.#start(key, step);
    const finished = running.then(() => true);
    let hasResponded = false;
    return withTimeout(this.#options.state.clock, POLL_MS, finished, () => {
      hasResponded = true;
      return false;
    }).finally(() => {
      // Discard a result that this poll delivered, so that repeating the request after a failure restarts the step.
      if (!hasResponded) this.#discard(key, running);
    });
  }

  #start(key: string, step: EraseStep): Promise<void> {
    const { eraser, state, log } = this.#options;
    if (this.#steps.size >= STEPS_MAX) throw EtcdError.from(EtcdErrors.tooManyRequests);
    const running = eraser.run(step);
    this.#steps.set(key, running);
    void running
      .then(
        () => step.phase === "erase" && log.info("erased purged values", { index: step.index }),
        (error: unknown) => log.warn("failed to erase purged values", { error }),
      )
      .finally(() => state.clock.setTimer(RESULT_RETENTION_MS, () => this.#discard(key, running)));
    return running;
  }

  #discard(key: string, running: Promise<void>): void {
    if (this.#steps.get(key) === running) this.#steps.delete(key);
  }

  async #compact(revision: number, getCaller: GetCaller): Promise<void> {
    const { state, proposals } = this.#options;
    if (revision <= Math.max(0, state.store.compactRevision)) return;
    try {
      await proposals.submit("compaction", CompactionRequest.create({ revision }), getCaller());
    } catch (error) {
      // Another request has already compacted this revision.
      if (!(error instanceof EtcdError && error.is(EtcdErrors.compacted))) throw error;
    }
  }

  async *#eraseOn(
    members: readonly ClusterMember[],
    force: boolean,
  ): AsyncGenerator<EraseResponse> {
    const { store } = this.#options.state;
    const target = { ...this.#position, force };
    const settleErrors = await Promise.all(
      members.map((member) => this.#runStep(member, { ...target, phase: "settle" })),
    );
    const failures = members.map(
      async (member, position) =>
        settleErrors[position] ?? this.#runStep(member, { ...target, phase: "erase" }),
    );
    for (const [position, { id: memberId, name }] of members.entries()) {
      const error = (await failures[position]) ?? "";
      const header = ResponseHeader.create({ revision: store.currentRevision });
      yield EraseResponse.create({ header, memberId, name, error });
    }
  }

  /** Runs a step on a member. Resolves to the reason for a failure, or to undefined on success. Never rejects. */
  async #runStep(member: ClusterMember, step: EraseStep): Promise<string | undefined> {
    const { memberId, transport } = this.#options;
    const isLocal = member.id === memberId;
    const poll = (): Promise<boolean> =>
      isLocal
        ? this.poll(step)
        : (transport.peer(member.id)?.erase(step) ?? Promise.reject(new Error("no connection")));
    try {
      for (;;) if (await poll()) return undefined;
    } catch (error) {
      const { message } = toError(error);
      if (error instanceof EtcdError && error.code === GrpcCode.FailedPrecondition) return message;
      if (isLocal || error instanceof EtcdError) return `it failed (${message}); see its log`;
      return `it is unreachable (${message}); start it, or remove it and destroy its data directory`;
    }
  }
}
