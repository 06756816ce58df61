/** Names the member and the cause when a member change fails. etcd's error stays the last line, for scripts. */
import { CallError, UnreachableError } from "@kvorum/client";
import { EtcdError, EtcdErrors, GrpcCode, isTransient } from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { CtlError, exitCodeOf, Explanation } from "../../ctl-error.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { formatError } from "../../format-error.ts";
import { summarizeError } from "../../session/error-summary.ts";
import { findMembers } from "../shared/find-members.ts";
import { NameLookupError } from "./change-member.ts";
import { printsWarnings } from "./fault-tolerance.ts";
import { readLocalMembers } from "./read-details.ts";
import {
  CAUSES,
  describeAbsence,
  describeLeader,
  describeLostQuorum,
  memberLabel,
  type RefusedChange,
} from "./refusal-cause.ts";
import { ClusterView, type MemberInfo } from "./replacement/cluster-view.ts";

type Action =
  | "add"
  | "remove"
  | "promote"
  | "update"
  | "replace"
  | "invite"
  | "prune"
  | "transfer leadership to";

/** None of the endpoints is the leader, which alone accepts the request. */
export class LeaderNotListedError extends CtlError {}

export function explainingRefusal(action: Action, command: Command): Command {
  return async (context) => {
    try {
      return await command(context);
    } catch (error) {
      throw printsWarnings(context) ? await explain(context, action, error) : error;
    }
  };
}

async function explain(context: CommandContext, action: Action, error: unknown): Promise<unknown> {
  if (error instanceof NameLookupError) return explainLookup(context, action, error);
  const isRejection = error instanceof EtcdError && !(error.cause instanceof UnreachableError);
  if (!isRejection && !(error instanceof LeaderNotListedError)) return error;
  const isUnknown = error instanceof CallError && error.isOutcomeUnknown;
  // An earlier attempt that was applied can be the reason for a refusal.
  if (isUnknown && CAUSES.has(error.status)) return error;
  const describe = isRejection ? CAUSES.get(error.status) : describeLeader;
  const isStalled = isRejection && isStall(error);
  const members = describe !== undefined || isStalled ? await readMembers(context) : [];
  const change = toChange(context, action, members);
  const subject = `${action} ${change.target ? memberLabel(change.target) : nameSubject(context, action)}`;
  if (describe !== undefined) {
    const cause = (members.length > 0 && describe(change)) || summarizeError(error);
    const options = { cause: new Explanation(`cannot ${subject}: ${cause}`) };
    return new CtlError(exitCodeOf(error), formatError(error), options);
  }
  const cause = isStalled ? describeStall(action, change) : summarizeError(error);
  if (cause === undefined) return error;
  // The error is kept, because it prints lines of its own: the failed endpoints, and whether the change may still apply.
  const { bad } = await context.io.loadStyle("stderr");
  context.io.err(
    `${bad("Error:")} ${isUnknown ? "no response to the request to" : "cannot"} ${subject}: ${cause}\n`,
  );
  return error;
}

/** etcd has its own error for a leadership transfer, if it notices the deadline before the client does. */
function isStall(error: EtcdError): boolean {
  if (error.code === GrpcCode.DeadlineExceeded) return true;
  return isTransient(error) || error.is(EtcdErrors.timeoutLeaderTransfer);
}

function describeStall(action: Action, { members, target }: RefusedChange): string | undefined {
  const absence = action === "transfer leadership to" && target && describeAbsence(target);
  return describeLostQuorum(members) ?? (absence ? `it ${absence}` : undefined);
}

/** etcdctl's parse error is kept only for a command line that a script for etcdctl can have. */
async function explainLookup(
  context: CommandContext,
  action: Action,
  error: NameLookupError,
): Promise<CtlError> {
  const lost = error.isUnanswered ? describeLostQuorum(await readMembers(context)) : undefined;
  const reason =
    lost === undefined ? error.reason : `cannot ${action} ${nameSubject(context, action)}: ${lost}`;
  const isExtension = context.path
    .at(-1)
    ?.flags?.some(({ name, extension }) => extension === true && context.flags.changed(name));
  return isExtension
    ? new CtlError(error.exitCode, reason)
    : new NameLookupError(error.message, reason);
}

function nameSubject({ args, flags }: CommandContext, action: Action): string {
  if (action === "prune") return "the members";
  return sanitize((action === "invite" ? flags.string("name") : args[0]) || "a member");
}

function toChange(
  { args, flags }: CommandContext,
  action: Action,
  members: readonly MemberInfo[],
): RefusedChange {
  const [argument] = args;
  const hasUrls = ["add", "update", "replace"].includes(action);
  return {
    members,
    target: action === "add" || !argument ? undefined : findMembers(members, argument)[0],
    peerUrls: hasUrls
      ? flags
          .string("peer-urls")
          .split(",")
          .map((url) => url.trim())
      : [],
    addsVoter: action === "add" && !flags.bool("learner") && !flags.bool("read-replica"),
    removes: action === "remove",
  };
}

/** Needs no quorum. Returns no members if they cannot be listed. */
async function readMembers(context: CommandContext): Promise<readonly MemberInfo[]> {
  const session = await context.session();
  const list = await readLocalMembers(session);
  return list === undefined ? [] : new ClusterView(session).inspect(list);
}
