/** Reads a cluster for the `migrate` commands. */
import { Auth, EtcdError, EtcdErrors } from "@kvorum/proto";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { CommandContext } from "../../command.ts";
import { tlsOptions } from "../../connection/client-options.ts";
import { badArguments, commandError, CtlError, refuse } from "../../ctl-error.ts";
import { openCollector } from "../../diagnosis/collect.ts";
import { diagnose, listUnsafe, QUICK_CHECKS } from "../../diagnosis/diagnose.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { readPage } from "../../diagnosis/member-http.ts";
import {
  type ClusterState,
  type MemberState,
  type Observation,
  responsiveMembers,
} from "../../diagnosis/observations.ts";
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
    const [failure] = state.members.flatMap(({ name, status }) =>
      "missing" in status ? [{ name, ...status }] : [],
    );
    const reason =
      failure && responsiveMembers(state).length === 0
        ? `${failure.name}: ${failure.missing}`
        : state.memberListError;
    throw new NoMemberListError(
      ExitCode.error,
      `cannot list the members: ${reason}; ${failure?.advice ?? "check --endpoints and the credentials"}`,
    );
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
    if (!(error instanceof EtcdError && error.is(EtcdErrors.permissionDenied))) throw error;
    throw commandError("permission denied: authenticate as a user with the root role");
  }
}
