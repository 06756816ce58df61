/** `cluster roll`: restarts the members with the operator's command, one at a time or all at once. */
import { formatDurationMs } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../../command.ts";
import { badArguments, commandError, interruptedError } from "../../../ctl-error.ts";
import { QUICK_CHECKS } from "../../../diagnosis/diagnose.ts";
import { type ClusterState, responsiveMembers } from "../../../diagnosis/observations.ts";
import {
  countTolerated,
  describeUnlisted,
  findMemberProblem,
  formatTolerance,
} from "../../../diagnosis/stop-safety.ts";
import { confirmOrAbort, isInteractive } from "../../../io/confirm.ts";
import { trapSignals } from "../../../io/signals.ts";
import { hexId } from "../../../printers/table-data.ts";
import type { Listing } from "../../../report.ts";
import { skipChecks } from "../../shared/skip-checks.ts";
import { checkOutputFormat } from "../../shared/result.ts";
import { listNames, type Outcome, reportOutcomes, reportPlan } from "./cluster-exec.ts";
import { ClusterObserver, formatObstacles, pausePolling, type Sample } from "./cluster-observer.ts";
import {
  expandForMembers,
  type MemberCommand,
  readTemplate,
  requireDistinct,
  STOP_SIGNALS,
} from "./member-command.ts";
import { MigrationSteps } from "./migration-steps.ts";
import { reachCluster } from "./reach-cluster.ts";
import { RollJournal } from "./roll-journal.ts";
import { RollLock } from "./roll-lock.ts";
import {
  findMissingEvidence,
  findRemainingWork,
  hasSpareVoter,
  listObstacles,
  orderMembers,
} from "./roll-plan.ts";
import { Roller } from "./roller.ts";

/** Peers report a link to a member that has just stopped for a few seconds, which makes it look hidden instead of down. */
const EVIDENCE_PATIENCE_MS = 5_000;

async function requireEvidence(observer: ClusterObserver, first: ClusterState): Promise<void> {
  const deadlineMs = performance.now() + EVIDENCE_PATIENCE_MS;
  for (let state = first; ; { state } = await observer.sample()) {
    const [problem] = state.members.flatMap((member) => {
      const missing = member.hasStarted ? findMissingEvidence(member, state) : undefined;
      return missing === undefined ? [] : `${member.name}: ${missing}; nothing was run`;
    });
    if (problem === undefined) return;
    if (performance.now() >= deadlineMs) throw commandError(problem);
    await pausePolling();
  }
}

function describeDowntime(state: ClusterState, isAllAtOnce: boolean): string | undefined {
  if (isAllAtOnce) return "the cluster is unavailable while all members restart";
  if (hasSpareVoter(state)) return undefined;
  return "with fewer than three voters, the cluster is unavailable while one restarts";
}

async function requireConsent({ flags, io }: CommandContext, downtime: string): Promise<void> {
  if (flags.bool("allow-downtime")) return;
  if (io.assumesYes === true) {
    io.err(`Warning: ${downtime}.\n`);
    return;
  }
  if (!isInteractive(io)) throw badArguments(`${downtime}; to accept that, pass --allow-downtime`);
  await confirmOrAbort(io, `Warning: ${downtime}. Continue?`, "nothing was run");
}

/** Throws after printing the plan if its first step would have to wait. */
async function showPlan(
  { flags, print }: CommandContext,
  sample: Sample,
  { commands, journal, migration }: Pick<Preparation, "commands" | "journal" | "migration">,
): Promise<undefined> {
  const isAllAtOnce = flags.bool("all-at-once");
  const downtime = describeDowntime(sample.state, isAllAtOnce);
  const pending = orderMembers(sample.state.members, sample).filter(
    (member) =>
      member.hasStarted && findRemainingWork(member, sample, journal.get(member.id)) === "run",
  );
  const plan = pending.flatMap(({ id }) => commands.filter((command) => command.id === id));
  const notes = [
    ...(plan.length < commands.length ? ["An interrupted roll has restarted the others."] : []),
    ...(downtime === undefined ? [] : [`Note: ${downtime}.`]),
  ];
  await print(reportPlan(plan, ...notes));
  const batch = isAllAtOnce ? pending : pending.slice(0, 1);
  const obstacles = listObstacles(sample, batch, downtime !== undefined);
  if (obstacles.length === 0 || migration?.endsSplit(sample.state) === true) return undefined;
  throw commandError(`the roll could not begin now: ${formatObstacles(obstacles)}`);
}

function describeCluster({ state, diagnosis }: Sample): string[] {
  if (state.memberListError !== undefined) return [`cluster: ${describeUnlisted(state)}`];
  const problems = state.members.flatMap((member) => {
    const problem = findMemberProblem(member, state, diagnosis);
    return problem === undefined ? [] : `${member.name}: ${problem}`;
  });
  return [...problems, formatTolerance(countTolerated(state, diagnosis))];
}

function reportFailure(outcomes: readonly Outcome[], sample: Sample | undefined): Listing {
  const groups = [
    ["Done", listNames(outcomes, "done")],
    ["Failed", listNames(outcomes, "failed")],
    ["Not done", listNames(outcomes, "pending")],
  ];
  return reportOutcomes(outcomes, [
    groups.flatMap(([label, names]) => (names === "" ? [] : `${label}: ${names}.`)).join(" "),
    ...(sample === undefined ? [] : describeCluster(sample)),
    "Within an hour, the same command resumes this roll. Another one starts over.",
  ]);
}

interface Preparation {
  readonly observer: ClusterObserver;
  readonly commands: readonly MemberCommand[];
  readonly journal: RollJournal;
  readonly migration: MigrationSteps | undefined;
  readonly allowsDowntime: boolean;
}

function readTimes({ flags }: CommandContext) {
  const timeoutMs = flags.milliseconds("timeout") || Infinity;
  const settleMs = flags.milliseconds("settle");
  if (settleMs < 0 || timeoutMs <= settleMs) {
    const settle = formatDurationMs(settleMs);
    throw badArguments(
      `--timeout must be longer than --settle (${settle}), and neither may be negative`,
    );
  }
  return { timeoutMs, settleMs, isTimeoutExplicit: flags.changed("timeout") };
}

async function rollUnderLock(context: CommandContext, prepared: Preparation): Promise<Listing> {
  const { flags, io } = context;
  const { observer, journal } = prepared;
  const { createExtraClient, call, printer } = await context.session();
  const client = createExtraClient({ endpoints: observer.endpoints, onWait: undefined });
  const lock = new RollLock(client.lease, call);
  const trap = trapSignals(STOP_SIGNALS);
  const { signal } = trap;
  io.ignoreClosedPipes?.();
  const roller = new Roller({
    ...prepared,
    ...readTimes(context),
    io,
    signal,
    isStructured: printer.format !== "simple",
    lock,
    client,
    call,
    isAllAtOnce: flags.bool("all-at-once"),
  });
  let hasBegun = false;
  try {
    await lock.acquire(signal, (seconds) =>
      io.err(`Another roll holds the lock. Waiting up to ${seconds}s, in case it was killed.\n`),
    );
    hasBegun = true;
    await journal.load(Date.now(), flags.bool("start-over"));
    await roller.run();
    await journal.remove();
  } catch (error) {
    if (hasBegun) {
      await journal.save();
      const sample = await observer.sample().catch(() => undefined);
      await context.print(reportFailure(roller.outcomes, sample));
    }
    if (!signal.aborted) throw error;
    throw interruptedError(`interrupted by ${String(signal.reason)}`);
  } finally {
    trap.release();
    if (!(await lock.release())) io.err("Warning: the roll's lock was lost before its end\n");
  }
  const { outcomes } = roller;
  return reportOutcomes(outcomes, [`Restarted and healthy: ${listNames(outcomes, "done")}.`]);
}

export const clusterRoll: Command = async (context) => {
  const { flags, io } = context;
  const template = readTemplate(context);
  const { timeoutMs } = readTimes(context);
  const checks = skipChecks(context, QUICK_CHECKS);
  await checkOutputFormat(context);
  const session = await context.session();
  if (!flags.bool("dry-run")) await session.checkWritable();
  const observer = new ClusterObserver(session, checks);
  let consent: Promise<void> | undefined;
  const acceptDowntime = async (current: ClusterState): Promise<boolean> => {
    const downtime = describeDowntime(current, flags.bool("all-at-once"));
    if (downtime !== undefined) await (consent ??= requireConsent(context, downtime));
    return downtime !== undefined;
  };
  await reachCluster({
    io,
    observer,
    template,
    timeoutMs,
    acceptDowntime,
    isAllAtOnce: flags.bool("all-at-once"),
    isStructured: session.printer.format !== "simple",
    mayRunCommands: !flags.bool("dry-run"),
  });
  const state = await observer.discover();
  const commands = expandForMembers(template, state, io);
  await requireDistinct(template, commands);
  const migration = MigrationSteps.recognize(template, state, flags.bool("all-at-once"));
  migration?.checkRoute();
  if (migration?.endsSplit(state) !== true) await requireEvidence(observer, state);
  const clusterIds = responsiveMembers(state).map(([, { header }]) => header?.clusterId ?? 0n);
  const journal = new RollJournal(io, clusterIds.find((id) => id !== 0n) ?? 0n, template, {
    endpoints: session.endpoints,
    members: state.members.flatMap(({ id, name, endpoint, peerUrls, isLearner, hasStarted }) =>
      hasStarted ? { id: hexId(id), name, endpoint, peerUrls, isLearner } : [],
    ),
  });
  if (flags.bool("dry-run")) {
    await journal.load(Date.now(), flags.bool("start-over"));
    const sample = await observer.sample({ withRecords: true });
    return showPlan(context, sample, { commands, journal, migration });
  }
  const allowsDowntime = await acceptDowntime(state);
  return rollUnderLock(context, { observer, commands, journal, migration, allowsDowntime });
};
