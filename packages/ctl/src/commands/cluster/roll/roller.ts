/** Carries out a roll while its lock is held. */
import type { Client } from "@kvorum/client";
import { formatDurationMs } from "@kvorum/proto/go";
import { commandError, CtlError } from "../../../ctl-error.ts";
import { findCatchUp } from "../../../diagnosis/checks/catch-up.ts";
import { withoutInheritedDifferences } from "../../../diagnosis/inherited-differences.ts";
import type { MemberState } from "../../../diagnosis/observations.ts";
import { findMemberProblem, getCommitIndex, judgeStop } from "../../../diagnosis/stop-safety.ts";
import { openSpinner } from "../../../io/progress.ts";
import { hexId } from "../../../printers/table-data.ts";
import { summarizeError } from "../../../session/error-summary.ts";
import type { Session } from "../../../session/session.ts";
import { WaitReporter } from "../member-wait.ts";
import type { Outcome } from "./cluster-exec.ts";
import {
  type ClusterObserver,
  formatObstacles,
  pausePolling,
  type Sample,
} from "./cluster-observer.ts";
import type { MemberCommand } from "./member-command.ts";
import { findProcess, hasRestarted, type MemberProcess, START_ERROR_MS } from "./member-process.ts";
import type { RollJournal } from "./roll-journal.ts";
import type { RollLock } from "./roll-lock.ts";
import {
  findRecoveryProblem,
  findRemainingWork,
  hasSpareVoter,
  isLeader,
  listObstacles,
  mayKeepProcess,
  mayStillRestart,
  orderMembers,
} from "./roll-plan.ts";
import { type AttemptOptions, runAttempt } from "./run-attempt.ts";

export interface RollOptions extends AttemptOptions {
  readonly commands: readonly MemberCommand[];
  readonly observer: Pick<ClusterObserver, "sample" | "sampleFor">;
  readonly lock: Pick<RollLock, "confirm" | "announce">;
  readonly journal: Pick<RollJournal, "get" | "set" | "previous">;
  readonly client: Pick<Client, "maintenance">;
  readonly call: Session["call"];
  readonly isAllAtOnce: boolean;
  readonly allowsDowntime: boolean;
  /** Limits each wait. */
  readonly timeoutMs: number;
  /** If false, the timeout restarts while a member gains on the leader, and is shorter for a process that stays. */
  readonly isTimeoutExplicit: boolean;
  readonly settleMs: number;
}

/** A command may return before the restart that it has requested, as with a kubelet's manifest. */
const RESTART_DELAY_MS_MAX = 30_000;

export class Roller {
  readonly #options: RollOptions;
  readonly #outcomes: Map<bigint, Outcome>;
  /** The members that an interrupted roll has restarted, but not verified. */
  #recovering: MemberState[] = [];

  constructor(options: RollOptions) {
    this.#options = options;
    this.#outcomes = new Map(
      options.commands.map((command) => [command.id, { command, result: "pending" }]),
    );
  }

  get outcomes(): readonly Outcome[] {
    return [...this.#outcomes.values()];
  }

  /** Rejects at the first failure. */
  async run(): Promise<void> {
    const { observer, journal, io, isAllAtOnce, migration } = this.#options;
    await this.#awaitInterruptedCommands();
    const sample = await observer.sample();
    const select = (work: string): MemberState[] =>
      this.#listPending(sample).filter(
        (member) => findRemainingWork(member, sample, journal.get(member.id)) === work,
      );
    for (const { id, name } of select("none")) {
      io.err(`${name}: already done by the interrupted roll; --start-over repeats it\n`);
      this.#mark(id, "done");
    }
    // Members that were to restart together may not recover before the rest has restarted too.
    this.#recovering = select("wait");
    if (!isAllAtOnce || select("run").length === 0) {
      await this.#awaitRecovery(this.#recovering.splice(0));
    }
    const pending = this.#listPending(sample).map(({ id }) => this.#outcomes.get(id)!.command);
    await migration?.prepare(pending, this.#options);
    while (this.outcomes.some(({ result }) => result !== "done")) {
      const batch = await this.#awaitNextBatch();
      await this.#runCommands(batch);
      await this.#awaitRecovery([...batch, ...this.#recovering.splice(0)]);
    }
    await this.#poll("Checking all members", async (reporter) => {
      const reason = this.#recheckDone(await observer.sample());
      if (reason !== undefined) reporter.update(reason, undefined, performance.now());
      return reason;
    });
  }

  async #awaitInterruptedCommands(): Promise<void> {
    const { observer, journal, timeoutMs } = this.#options;
    const { attempts = {}, updatedMs = 0 } = journal.previous ?? {};
    const delayMs = Math.min(RESTART_DELAY_MS_MAX, timeoutMs / 2);
    const untilMs = Math.min(updatedMs, Date.now()) + delayMs;
    await this.#poll("Waiting for the previous roll", async (reporter) => {
      if (Date.now() >= untilMs) return undefined;
      const { members } = (await observer.sample()).state;
      const member = members.find((each) => mayStillRestart(each, attempts[hexId(each.id)]));
      const reason = member && `its command may still restart ${member.name}`;
      if (reason !== undefined) reporter.update(reason, undefined, performance.now());
      return reason;
    });
  }

  /** Returns the problem of a member that is done. Throws if one has restarted again, as after a crash. */
  #recheckDone({ state, diagnosis }: Sample): string | undefined {
    if (state.memberListError !== undefined) return state.memberListError;
    for (const member of state.members) {
      const { id, name } = member;
      if (this.#outcomes.get(id)?.result !== "done") continue;
      const { after } = this.#options.journal.get(id)!;
      const shiftMs = Math.abs((findProcess(member) ?? after!).startMs - after!.startMs);
      if (shiftMs > START_ERROR_MS) {
        this.#mark(id, "failed", "restarted again");
        throw commandError(`${name} has restarted again since its turn; check its log`);
      }
      const problem = findMemberProblem(member, state, diagnosis);
      if (problem !== undefined) return `${name} has not stayed healthy: ${problem}`;
    }
    return undefined;
  }

  #mark(id: bigint, result: Outcome["result"], error?: string): void {
    this.#outcomes.set(id, { command: this.#outcomes.get(id)!.command, result, error });
  }

  #listPending({ state }: Sample): MemberState[] {
    return state.members.filter(
      ({ id }) =>
        this.#outcomes.get(id)?.result === "pending" &&
        this.#recovering.every((member) => member.id !== id),
    );
  }

  /** Calls `check` until it resolves to no reason to wait. */
  async #poll(
    title: string,
    check: (reporter: WaitReporter) => Promise<string | undefined>,
  ): Promise<void> {
    const { io, signal, timeoutMs, isTimeoutExplicit } = this.#options;
    using spinner = await openSpinner(io, title);
    let printed = "";
    const reporter = new WaitReporter((reason) => {
      // Counts change with every sample, and are no news unless they show a transfer's progress.
      const topic = reason.includes("/s") ? reason : reason.replaceAll(/\b\d[\d,]*\b/g, "");
      if (io.stderrIsTTY) spinner.show(reason);
      else if (topic !== printed) io.err(`${title}: ${reason}\n`);
      printed = topic;
    });
    for (const startMs = performance.now(); ; await pausePolling(signal)) {
      const reason = await check(reporter);
      signal.throwIfAborted();
      if (reason === undefined) return;
      const fromMs = isTimeoutExplicit ? startMs : Math.max(startMs, reporter.progressMs);
      if (performance.now() - fromMs < timeoutMs) continue;
      throw commandError(`gave up after ${formatDurationMs(timeoutMs)}: ${reason}`);
    }
  }

  /** Returns the members to restart next, as soon as they may be stopped. */
  async #awaitNextBatch(): Promise<readonly MemberState[]> {
    const { observer, lock, isAllAtOnce } = this.#options;
    let batch: readonly MemberState[] = [];
    await lock.announce([]);
    for (let mayMoveLeader = !isAllAtOnce; ; mayMoveLeader = false) {
      let sample: Sample | undefined;
      await this.#poll("Waiting to continue", async (reporter) => {
        // The lock comes first, so that nothing slow lies between the sample and the command.
        const lockProblem = await lock.confirm();
        sample = await observer.sampleFor((next) => this.#choose(next).reason === undefined);
        const choice = this.#choose(sample);
        batch = choice.batch;
        const reason =
          choice.reason ?? lockProblem ?? (await lock.announce(batch.map(({ id }) => id)));
        if (reason !== undefined) reporter.update(reason, undefined, performance.now());
        return reason;
      });
      if (!mayMoveLeader || !isLeader(batch[0]!)) return batch;
      await this.#moveLeader(batch[0]!, sample!);
    }
  }

  #choose(sample: Sample): { batch: readonly MemberState[]; reason: string | undefined } {
    const { isAllAtOnce, allowsDowntime } = this.#options;
    const { state } = sample;
    const started = state.members.filter(({ hasStarted }) => hasStarted);
    const isSameCluster =
      started.length === this.#outcomes.size && started.every(({ id }) => this.#outcomes.has(id));
    if (!isSameCluster && state.memberListError === undefined) {
      throw commandError("a member was added or removed during the roll");
    }
    const pending = orderMembers(this.#listPending(sample), sample);
    const batch = isAllAtOnce ? pending : pending.slice(0, 1);
    if (this.#options.migration?.endsSplit(state) === true) return { batch, reason: undefined };
    const isDowntime = isAllAtOnce || (allowsDowntime && !hasSpareVoter(state));
    const obstacles = listObstacles(sample, batch, isDowntime);
    if (obstacles.length === 0) return { batch, reason: this.#recheckDone(sample) };
    const names = batch.map(({ name }) => name).join(", ") || "the next member";
    return { batch, reason: `${names} cannot be stopped: ${formatObstacles(obstacles)}` };
  }

  /** Only a member that is done takes over, so that the leadership moves once. */
  async #moveLeader(leader: MemberState, { state, diagnosis }: Sample): Promise<void> {
    const { io, client, call } = this.#options;
    const successor = judgeStop(state, diagnosis, [leader]).remaining.find(
      ({ id }) => this.#outcomes.get(id)?.result === "done",
    );
    if (successor === undefined) return;
    try {
      await call((options) =>
        client.maintenance.moveLeader(leader.endpoint, successor.id, options),
      );
      io.err(`${leader.name}: moved the leadership to ${successor.name}\n`);
    } catch (error) {
      // A leader that is stopped gracefully transfers its leadership by itself.
      io.err(`Warning: ${leader.name} remains the leader: ${summarizeError(error)}\n`);
    }
  }

  async #runCommands(batch: readonly MemberState[]): Promise<void> {
    const { journal, signal } = this.#options;
    const failures = await Promise.all(
      batch.map(async (member) => {
        const { id, name } = member;
        const failure = await runAttempt(
          member,
          this.#outcomes.get(id)!.command,
          journal,
          this.#options,
        );
        if (failure === undefined) return [];
        const { message } = failure;
        this.#mark(id, "failed", message);
        return [`the command failed for ${name}: ${message}`];
      }),
    );
    signal.throwIfAborted();
    if (failures.flat().length > 0) throw commandError(failures.flat().join("; "));
  }

  /** Waits until the members run new processes, which have all been healthy for `settleMs`. */
  async #awaitRecovery(batch: readonly MemberState[]): Promise<void> {
    if (batch.length === 0) return;
    const { observer, journal, io, settleMs } = this.#options;
    const startMs = performance.now();
    let targetIndex = Infinity;
    let healthy: { processes: readonly MemberProcess[]; sinceMs: number } | undefined;
    const hasSettled = (): boolean =>
      healthy !== undefined && performance.now() - healthy.sinceMs >= settleMs;
    const title = `Waiting for ${batch.length === 1 ? batch[0]!.name : "the members"}`;
    const check = async (reporter: WaitReporter): Promise<string | undefined> => {
      const isFinal = hasSettled();
      const sample = await observer.sample({ withRecords: isFinal });
      const { state } = sample;
      // The current commit index would be out of reach under load, so the previous one is the target.
      const index = Math.min(targetIndex, getCommitIndex(state));
      targetIndex = getCommitIndex(state);
      for (const { id, name } of batch) {
        const problem = await this.#findProblem(id, sample, index, performance.now() - startMs);
        if (problem === undefined) continue;
        healthy = undefined;
        const reports = state.members.map(({ about }) => about);
        const reason = batch.length === 1 ? problem : `${name}: ${problem}`;
        reporter.update(reason, findCatchUp(id, reports), performance.now());
        return `${name} has not recovered: ${problem}`;
      }
      const processes = batch.map(
        ({ id }) => findProcess(state.members.find((m) => m.id === id)!)!,
      );
      const isSame = healthy?.processes.every((old, i) => old.startMs === processes[i]!.startMs);
      if (isSame !== true) healthy = { processes, sinceMs: performance.now() };
      else if (isFinal) return undefined;
      const reason = `checking that it stays healthy for ${formatDurationMs(settleMs)}`;
      reporter.update(reason, undefined, performance.now());
      return `${batch[0]!.name} has not stayed healthy for ${formatDurationMs(settleMs)}`;
    };
    await this.#poll(title, check).catch((error: unknown) => {
      // An interruption says nothing about the members.
      if (!(error instanceof CtlError)) throw error;
      for (const { id } of batch) this.#mark(id, "failed", error.message);
      throw error;
    });
    for (const [i, { id, name }] of batch.entries()) {
      const after = healthy!.processes[i]!;
      await journal.set(id, { ...journal.get(id)!, after });
      this.#mark(id, "done");
      const done = this.outcomes.filter(({ result }) => result === "done").length;
      io.err(
        `${name}: restarted and healthy, ${after.release} (${done} of ${this.#outcomes.size})\n`,
      );
    }
  }

  /** Throws if the member has left the cluster, or if its old process stays. */
  async #findProblem(
    id: bigint,
    sample: Sample,
    targetIndex: number,
    waitedMs: number,
  ): Promise<string | undefined> {
    const { journal, timeoutMs, isTimeoutExplicit } = this.#options;
    const { name } = this.#outcomes.get(id)!.command;
    if (sample.state.memberListError !== undefined) return sample.state.memberListError;
    const member = sample.state.members.find((candidate) => candidate.id === id);
    if (member === undefined) throw commandError(`${name} was removed from the cluster`);
    const attempt = journal.get(id)!;
    const isRunning = findProcess(member) !== undefined;
    const isExcused =
      mayKeepProcess(attempt) && waitedMs >= Math.min(RESTART_DELAY_MS_MAX, timeoutMs / 2);
    if (isRunning && !isExcused && !hasRestarted(member, attempt.before, attempt.sinceMs)) {
      const limitMs = isTimeoutExplicit ? timeoutMs : RESTART_DELAY_MS_MAX;
      if (waitedMs < limitMs) return "has not restarted yet";
      await journal.set(id, { ...attempt, hasSucceeded: false });
      throw commandError(
        `the command exited with 0, but ${name} did not restart within ${formatDurationMs(limitMs)}`,
      );
    }
    const { state } = sample;
    const diagnosis = withoutInheritedDifferences(
      sample.diagnosis,
      state,
      member,
      attempt.etcdFlags,
    );
    const problem = findRecoveryProblem(member, { state, diagnosis }, attempt, targetIndex);
    return problem ?? (isRunning ? undefined : "its metrics do not show its start time");
  }
}
