/** Reaches the cluster of an interrupted roll, which may have left the given endpoint down, or the cluster without a leader. */
import { kvorumctl } from "../../../advice/suggested-command.ts";
import { commandError, interruptedError } from "../../../ctl-error.ts";
import {
  type ClusterState,
  type MemberState,
  responsiveMembers,
} from "../../../diagnosis/observations.ts";
import type { Io } from "../../../io/io.ts";
import { send } from "../../../io/process-tree.ts";
import { trapSignals } from "../../../io/signals.ts";
import { type ClusterObserver, pausePolling } from "./cluster-observer.ts";
import { expandCommand, STOP_SIGNALS } from "./member-command.ts";
import { MigrationSteps } from "./migration-steps.ts";
import { findSavedCluster, RollJournal, type SavedCluster } from "./roll-journal.ts";
import { runAttempt } from "./run-attempt.ts";

export interface ReachOptions {
  readonly io: Io;
  readonly observer: ClusterObserver;
  readonly template: readonly string[];
  readonly isStructured: boolean;
  readonly isAllAtOnce: boolean;
  readonly timeoutMs: number;
  readonly mayRunCommands: boolean;
  /** Resolves to false if a roll of these members causes no downtime. Rejects unless the operator accepts it. */
  readonly acceptDowntime: (state: ClusterState) => Promise<boolean>;
}

/** A shorter time without a leader may be an election. */
const ELECTION_WAIT_MS = 5_000;

const hasLeader = (state: ClusterState): boolean =>
  state.memberListError === undefined &&
  responsiveMembers(state).some(
    ([{ isReady, isLearner, readError }]) => isReady && !isLearner && readError === undefined,
  );

async function awaitLeader(observer: ClusterObserver, limitMs: number): Promise<ClusterState> {
  for (const startMs = performance.now(); ; await pausePolling()) {
    const { state } = await observer.sample();
    if (hasLeader(state) || performance.now() - startMs >= limitMs) return state;
  }
}

function isOtherProcess(pid: number | undefined): boolean {
  return pid !== undefined && pid !== process.pid && send(pid, 0);
}

/** Without a member list, the state has only a nameless placeholder for each endpoint. */
function identifyMembers(state: ClusterState, { members }: SavedCluster): readonly MemberState[] {
  if (state.memberListError === undefined) return state.members;
  return members.flatMap((saved) => {
    const placeholder = state.members.find(({ endpoint }) => endpoint === saved.endpoint);
    return placeholder === undefined
      ? []
      : { ...placeholder, ...saved, id: BigInt(`0x${saved.id}`) };
  });
}

/** The lock needs a leader, so the commands whose failure has ended the quorum are repeated without it. */
async function repeatUnfinished(
  state: ClusterState,
  journal: RollJournal,
  options: ReachOptions,
): Promise<void> {
  const { io, observer, template, timeoutMs } = options;
  const unfinished = state.members.filter(({ id, status }) => {
    const attempt = journal.get(id);
    if (attempt === undefined || attempt.after !== undefined) return false;
    return attempt.hasSucceeded !== true || "missing" in status;
  });
  if (unfinished.length === 0) return;
  if (isOtherProcess(journal.previous?.pid)) {
    throw commandError("another roll is running on this cluster; wait until it has ended");
  }
  // Members that this host cannot reach may still form a quorum, which the command could end.
  const voters = state.members.filter(({ isLearner }) => !isLearner);
  const isOutOfQuorum = ({ status }: MemberState): boolean =>
    "value" in status ? status.value.leader === 0n : status.isRefused === true;
  const isQuorumLost = 2 * voters.filter(isOutOfQuorum).length >= voters.length;
  if (!(await options.acceptDowntime(state)) && !isQuorumLost) return;
  io.err("The cluster has no leader. Repeating the unfinished commands of the interrupted roll.\n");
  const trap = trapSignals(STOP_SIGNALS);
  const { signal } = trap;
  const migration = MigrationSteps.recognize(template, state, options.isAllAtOnce);
  const runs = unfinished.map(async (member) => {
    const failure = await runAttempt(member, expandCommand(template, member), journal, {
      ...options,
      migration,
      signal,
    });
    return failure === undefined
      ? []
      : [`the command failed for ${member.name}: ${failure.message}`];
  });
  const failures = (await Promise.all(runs).finally(() => trap.release())).flat();
  if (signal.aborted) throw interruptedError(`interrupted by ${String(signal.reason)}`);
  if (failures.length > 0) throw commandError(failures.join("; "));
  io.err("Waiting for a leader.\n");
  if (hasLeader(await awaitLeader(observer, timeoutMs))) return;
  throw commandError(
    `the cluster still has no leader; see ${kvorumctl("status")}, and then run this command again`,
  );
}

/** Does nothing unless a roll with the same endpoints was interrupted, and they lead to no member that serves. */
export async function reachCluster(options: ReachOptions): Promise<void> {
  const { io, observer, template } = options;
  const saved = await findSavedCluster(io.env, observer.endpoints, Date.now());
  if (saved === undefined || hasLeader((await observer.sample()).state)) return;
  const { id, cluster } = saved;
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  io.err(`Trying the members of the interrupted roll: ${endpoints.join()}\n`);
  await observer.use(endpoints);
  const state = await awaitLeader(observer, ELECTION_WAIT_MS);
  const [foreign] =
    responsiveMembers(state).find(([, { header }]) => (header?.clusterId || id) !== id) ?? [];
  if (foreign !== undefined) {
    throw commandError(`${foreign.endpoint} now belongs to another cluster; correct --endpoints`);
  }
  if (hasLeader(state) || !options.mayRunCommands) return;
  const journal = new RollJournal(io, id, template, cluster);
  await journal.load(Date.now());
  await repeatUnfinished({ ...state, members: identifyMembers(state, cluster) }, journal, options);
}
