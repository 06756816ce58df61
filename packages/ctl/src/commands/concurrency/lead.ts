/** `lead`: runs a program on one host at a time, and terminates it when leadership is lost. */
import { hostname } from "node:os";
import type { Election, LeaderWork } from "@kvorum/client";
import { fromBytes, toBytes } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, commandError, CtlError } from "../../ctl-error.ts";
import { INTERRUPTED, type ProgramFailure } from "../../io/run-program.ts";
import { trapSignals } from "../../io/signals.ts";
import {
  isStillHeld,
  leaseTimingFromFlags,
  LOST,
  runWhileHeld,
  TERMINATING_SIGNALS,
} from "./held-lease.ts";

const LOST_MESSAGE = "lost leadership; the program was terminated";

function leaderEnv({ io }: CommandContext, election: Election): NodeJS.ProcessEnv {
  return {
    ...io.env,
    ETCD_LEADER_KEY: fromBytes(election.key),
    ETCD_LEADER_REV: String(election.createRevision ?? 0),
  };
}

const STOP_REQUESTS: readonly unknown[] = ["SIGINT", "SIGTERM"];
/** The exit statuses with which shells report these signals. */
const STOP_STATUSES = [130, 143];

/** A service has no end of its own, so it has succeeded if it stops on request. */
function isRequestedStop(interruption: AbortSignal, failure: ProgramFailure | undefined): boolean {
  if (!STOP_REQUESTS.includes(interruption.reason)) return false;
  if (failure === undefined || failure === INTERRUPTED) return true;
  return STOP_REQUESTS.includes(failure.signal) || STOP_STATUSES.includes(failure.exitCode);
}

/** Returns the leader task, which runs the program until it exits or must be terminated. */
function leaderTask(
  context: CommandContext,
  program: readonly string[],
  interruption: AbortSignal,
): LeaderWork<void> {
  const { flags, io } = context;
  return async (held, election) => {
    const env = leaderEnv(context, election);
    const outcome = await runWhileHeld(context, { held, interruption }, program, { env });
    if (outcome !== LOST && isRequestedStop(interruption, outcome)) return;
    if (
      outcome === undefined &&
      !(await isStillHeld(await context.session(), election.key, { held, interruption }))
    ) {
      throw commandError("lost leadership before the program finished");
    }
    if (outcome === LOST && flags.bool("again")) io.err(`${LOST_MESSAGE}; campaigning again\n`);
    if (outcome === LOST) throw commandError(LOST_MESSAGE);
    if (outcome !== undefined) throw new CtlError(outcome.exitCode, outcome.message);
  };
}

export const lead: Command = async (context) => {
  const { args, flags } = context;
  const [name, ...program] = args;
  if (name === undefined || program.length === 0) {
    throw badArguments("lead takes an election name and a program to run");
  }
  const timing = leaseTimingFromFlags(flags, program);
  const { client, call } = await context.session();
  const again = flags.bool("again");
  // The campaign has no timeout, so first check that the cluster responds. --again skips the check and waits until the
  // cluster is reachable.
  if (!again) await call((options) => client.kv.get(toBytes(`${name}/`), options));
  using interruption = trapSignals(TERMINATING_SIGNALS);
  const { signal } = interruption;
  try {
    await client.withLeadership(toBytes(name), leaderTask(context, program, signal), {
      value: toBytes(flags.changed("value") ? flags.string("value") : hostname()),
      ...timing,
      requeue: again,
      signal,
    });
    return undefined;
  } catch (error) {
    if (!signal.aborted || error instanceof CtlError) throw error;
    // Stopping a candidate that is still waiting is not an error.
    if (STOP_REQUESTS.includes(signal.reason)) return undefined;
    throw new CtlError(INTERRUPTED.exitCode, INTERRUPTED.message);
  }
};
