/** `member ok-to-stop`: tells whether the cluster keeps its quorum without the given members. */
import type { Command } from "../../command.ts";
import { badArguments, commandError, SilentExit } from "../../ctl-error.ts";
import { QUICK_CHECKS } from "../../diagnosis/diagnose.ts";
import { CLUSTER } from "../../diagnosis/finding.ts";
import type { ClusterState, MemberState } from "../../diagnosis/observations.ts";
import { readStopReport } from "../../diagnosis/read-stop-report.ts";
import { judgeStop, type Obstacle } from "../../diagnosis/stop-safety.ts";
import { ExitCode } from "../../exit-codes.ts";
import { hexId } from "../../printers/table-data.ts";
import type { Listing } from "../../report.ts";
import { summarizeError } from "../../session/error-summary.ts";
import type { Session } from "../../session/session.ts";
import { skipChecks } from "../shared/skip-checks.ts";
import { checkOutputFormat } from "../shared/result.ts";
import { findMembers, rejectAmbiguous } from "../shared/find-members.ts";
import { type GuardVerdict, QuorumGuard } from "./quorum-guard.ts";
import {
  ClusterObserver,
  formatObstacles,
  pausePolling,
  type Sample,
} from "./roll/cluster-observer.ts";
import { isRollingOthers } from "./roll/roll-lock.ts";

/** Looks up a member by ID, falling back to the name. */
function findMember({ members }: ClusterState, argument: string): MemberState {
  const matches = findMembers(members, argument);
  const ids = matches.map(({ id }) => id);
  rejectAmbiguous(argument, ids);
  if (matches[0] !== undefined) return matches[0];
  const names = members.map(({ name }) => name).join(", ");
  throw commandError(`no member is named ${argument}; the members are ${names}`);
}

/** A roll may stop its next member at any moment, so the quorum that remains now is no evidence. */
async function findRoll(
  { client, call }: Session,
  memberIds: readonly bigint[],
  { remaining }: GuardVerdict,
): Promise<Obstacle[]> {
  const endpoint = remaining.find(({ status }) => "value" in status)?.endpoint;
  try {
    const isRolling = await isRollingOthers(memberIds, (ID) =>
      call((options) => client.lease.timeToLive({ ID }, { ...options, endpoint })),
    );
    return isRolling
      ? [{ where: CLUSTER, problem: "a roll is restarting the members; wait until it has ended" }]
      : [];
  } catch (error) {
    return [
      {
        where: CLUSTER,
        problem: `cannot tell whether a roll is running: ${summarizeError(error)}`,
      },
    ];
  }
}

/** A roll's command may ask about any member. Behind ssh it lacks the variable, and only its own member passes. */
function listTurns(state: ClusterState, args: readonly string[], env: NodeJS.ProcessEnv): bigint[] {
  const caller = state.members.find(({ id }) => hexId(id) === env["KVORUM_MEMBER_ID"]);
  return caller === undefined
    ? args.map((argument) => findMember(state, argument).id)
    : [caller.id];
}

function toReport(names: readonly string[], verdict: GuardVerdict): Listing {
  const { obstacles, quorum } = verdict;
  const remaining = verdict.remaining.map(({ name }) => name);
  const isOk = obstacles.length === 0;
  const subject = names.join(", ");
  const reason = verdict.waiver ?? `the quorum of ${quorum} is met by ${remaining.join(", ")}`;
  return {
    kind: "listing",
    lines: () =>
      isOk
        ? [`${subject} can be stopped: ${reason}.`]
        : [
            `Do not stop ${subject} now.`,
            ...obstacles.map(({ where, problem }) => `${where}: ${problem}`),
          ],
    table: () => ({
      header: ["members", "ok to stop", "obstacles"],
      rows: [[subject, String(isOk), formatObstacles(obstacles)]],
    }),
    json: () => ({ okToStop: isOk, members: names, quorum, remainingVoters: remaining, obstacles }),
  };
}

export const memberOkToStop: Command = async (context) => {
  const { flags, io } = context;
  const args = [...new Set(context.args)];
  if (args.length === 0 || args.includes("")) {
    throw badArguments("member ok-to-stop takes the names or IDs of the members to stop");
  }
  const timeoutMs = flags.milliseconds("timeout");
  if (timeoutMs < 0) throw badArguments("--timeout must not be negative");
  if (flags.changed("timeout") && !flags.bool("wait")) throw badArguments("--timeout needs --wait");
  const checks = skipChecks(context, QUICK_CHECKS);
  await checkOutputFormat(context);
  const session = await context.session();
  const observer = new ClusterObserver(session, checks);
  const guard = flags.bool("quorum-only") ? new QuorumGuard() : undefined;
  const listStopping = (state: ClusterState): MemberState[] => {
    const listed = state.memberListError === undefined ? args : [];
    return [...new Set(listed.map((argument) => findMember(state, argument)))];
  };
  const judge = ({ state, diagnosis }: Sample): GuardVerdict =>
    judgeStop(state, diagnosis, listStopping(state));
  let isWaiting = false;
  const decide = async (): Promise<GuardVerdict> => {
    // The guard ignores a roll, which may be waiting for the very stop that a hook delays.
    if (guard !== undefined) {
      const [{ state }, report] = await Promise.all([
        observer.sample(),
        args.length === 1 ? readStopReport(session, args[0]!, isWaiting) : undefined,
      ]);
      isWaiting = true;
      return guard.judge(state, listStopping(state), performance.now(), report);
    }
    const sample = await observer.sampleFor((next) => judge(next).obstacles.length === 0);
    const verdict = judge(sample);
    if (verdict.obstacles.length > 0) return verdict;
    return {
      ...verdict,
      obstacles: await findRoll(session, listTurns(sample.state, args, io.env), verdict),
    };
  };
  const deadlineMs = performance.now() + (timeoutMs || Infinity);
  for (let printed = ""; ; await pausePolling()) {
    const verdict = await decide();
    const [obstacle] = verdict.obstacles;
    if (obstacle === undefined) return toReport(args, verdict);
    if (!flags.bool("wait") || performance.now() >= deadlineMs) {
      await context.print(toReport(args, verdict));
      throw new SilentExit(ExitCode.attention);
    }
    // Counts change with every sample, and are no news.
    const topic = obstacle.where + obstacle.problem.replaceAll(/[\d,.]+/g, "");
    if (topic !== printed) io.err(`Waiting: ${formatObstacles([obstacle])}\n`);
    printed = topic;
  }
};
