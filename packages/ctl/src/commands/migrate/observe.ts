/** Reads a cluster for the `migrate` commands. */
import { Auth, EtcdErrors, hasStatus } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { tlsOptions } from "../../connection/client-options.ts";
import { badArguments, commandError, CtlError, refuse } from "../../ctl-error.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { diagnose, listUnsafe, QUICK_CHECKS } from "../../diagnosis/diagnose.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { readPage } from "../../diagnosis/member-http.ts";
import type { ClusterState, MemberState, Observation } from "../../diagnosis/observations.ts";
import { describeUnlisted } from "../../diagnosis/stop-safety.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { Session } from "../../session/session.ts";
import { checkOutputFormat } from "../shared/result.ts";

export interface ObservedCluster {
  readonly session: Session;
  readonly state: ClusterState;
  readonly read: (
    member: MemberState,
    path: string,
  ) => Promise<Observation<{ readonly text: string }>>;
}

export class NoMemberListError extends CtlError {}

export const isUnpromoted = ({ isLearner, isReadReplica, hasStarted }: MemberState): boolean =>
  isLearner && !isReadReplica && hasStarted;

/** Rejects unless the member list can be read. `isDeep` adds the observations of `doctor`. */
export async function observeCluster(
  context: CommandContext,
  { isDeep = false }: { isDeep?: boolean } = {},
): Promise<ObservedCluster> {
  if (context.args.length > 0) {
    throw badArguments(`migrate ${context.path.at(-1)!.name} takes no arguments`);
  }
  await checkOutputFormat(context);
  const session = await context.session();
  const collector = await openCollector(session);
  const state = await (isDeep ? collector.collectDeep() : collector.collectWithRecords());
  if (state.memberListError !== undefined) {
    throw new NoMemberListError(ExitCode.error, describeUnlisted(state));
  }
  const timeoutMs = session.flags.milliseconds("command-timeout");
  const options = { tls: await tlsOptions(session.flags), timeoutMs };
  const read: ObservedCluster["read"] = ({ endpoint }, path) => readPage(endpoint, path, options);
  return { session, state, read };
}

/** Throws if `status` finds the cluster unsafe. */
export function requireSafe({ state }: ObservedCluster): void {
  const [reason] = listUnsafe(diagnose(state, QUICK_CHECKS));
  if (reason === undefined) return;
  throw refuse(`${sanitize(reason)}; run ${kvorumctl("migrate status")} for the remedy`);
}

export async function isAuthEnabled({ client, call }: Session): Promise<boolean> {
  try {
    return (await call((options) => client.call(Auth.authStatus, {}, options))).enabled;
  } catch (error) {
    if (!hasStatus(error, EtcdErrors.permissionDenied)) throw error;
    throw commandError("permission denied: authenticate as a user with the root role");
  }
}
