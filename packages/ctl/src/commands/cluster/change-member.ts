/**
 * Resolves a member argument, which is an ID (as in etcdctl) or a name. Any argument that parses as a hexadecimal
 * number is treated as an ID, so that a script written for etcdctl never selects a member by name. A longer number
 * that is not a name is a decimal ID.
 */
import type { CallOptions } from "@kvorum/client";
import { EtcdErrors, hasStatus, type Member, type MemberListResponse } from "@kvorum/proto";
import { parseUint64 } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { commandError, CtlError, Explanation } from "../../ctl-error.ts";
import type { Observation } from "../../diagnosis/observations.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { NO_RESPONSE, Prober } from "../../diagnosis/prober.ts";
import { formatError } from "../../format-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { hexId } from "../../printers/table-data.ts";
import type { MemberOutcome } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { rejectAmbiguous } from "../shared/find-members.ts";
import { singleArgument } from "../shared/arguments.ts";
import { findOutcome } from "../shared/find-outcome.ts";
import { type NamedMember, nameOf, withAddedNames } from "../../diagnosis/added-names.ts";
import { parseDecimalMemberId } from "../../input/ids.ts";
import { pause, POLL_MS } from "../../io/pause.ts";

/** A cluster rejects changes until its members have been connected for five seconds, as just after `member wait`. */
const SETTLE_MS = 8000;

const INVALID_ID_MESSAGE = "bad member ID arg (%s), expecting ID in Hex";

export function parseMemberArgument(args: readonly string[]): string {
  return singleArgument(args, "member ID is not provided");
}

export const isName = (argument: string): boolean => parseUint64(argument, 16).error !== undefined;

/**
 * Returns the JSON fields that report a change. With `--write-out`, an invocation that etcdctl accepts gets none,
 * because its output must equal etcdctl's.
 */
export function outcomeFor({ printer }: Session, isExtension: boolean): MemberOutcome | undefined {
  return isExtension || printer.isStructured === true ? { changed: true } : undefined;
}

export async function changeMember<T>(
  session: Session,
  argument: string,
  apply: (id: bigint) => Promise<T>,
  /** etcdctl's message for an argument that is no ID, with `%s` for the cause. */
  invalidIdMessage: string = INVALID_ID_MESSAGE,
): Promise<{ readonly id: bigint; readonly response: T }> {
  const parsed = parseUint64(argument, 16);
  if (parsed.error !== undefined) {
    const etcdctlMessage = invalidIdMessage.replace("%s", () => parsed.error);
    const id = await resolveMemberName(session, argument, etcdctlMessage);
    return { id, response: await apply(id) };
  }
  try {
    return { id: parsed.value, response: await apply(parsed.value) };
  } catch (error) {
    throw await addNameHint(session, argument, error);
  }
}

/** Sends a membership change. If its response is lost, the member list stands in for it once `isApplied` holds. */
export function applyChange<T>(
  session: Session,
  change: (options: CallOptions) => Promise<T>,
  isApplied: (members: readonly Member[]) => boolean,
): Promise<T | MemberListResponse> {
  return findOutcome<T | MemberListResponse>(session, change, async (client, options) => {
    const list = await client.cluster.memberList(options);
    return isApplied(list.members) ? list : undefined;
  });
}

/** Retries for a few seconds while the cluster calls itself unhealthy. */
export async function retryUnhealthy<T>(send: () => Promise<T>): Promise<T> {
  for (const deadlineMs = performance.now() + SETTLE_MS; ; await pause(POLL_MS)) {
    try {
      return await send();
    } catch (error) {
      if (!hasStatus(error, EtcdErrors.unhealthy) || performance.now() >= deadlineMs) throw error;
    }
  }
}

/** Keeps etcdctl's message as its last line, because scripts may match it. */
export class NameLookupError extends CtlError {
  readonly reason: string;
  /** True if the members could not be listed. */
  readonly isUnanswered: boolean;

  constructor(
    etcdctlMessage: string,
    reason: string,
    { isUnanswered = false }: { isUnanswered?: boolean } = {},
  ) {
    super(ExitCode.badArgs, etcdctlMessage, { cause: new Explanation(reason) });
    this.reason = reason;
    this.isUnanswered = isUnanswered;
  }
}

async function resolveMemberName(
  session: Session,
  name: string,
  etcdctlMessage: string,
): Promise<bigint> {
  const list = await listMembers(session);
  if ("missing" in list) {
    // A connection error explains itself. A timeout usually means that the cluster has no quorum.
    const hint = ` while looking up the member named ${sanitize(name)}: check the cluster with ${kvorumctl("status")}`;
    const isTimeout = list.missing === NO_RESPONSE;
    const reason = list.missing + (isTimeout ? hint : "");
    throw new NameLookupError(etcdctlMessage, reason, { isUnanswered: true });
  }
  const members = await withAddedNames(list.value, session);
  const member = findByName(members, name);
  const id = member?.ID ?? parseDecimalMemberId(name);
  if (id !== undefined) return id;
  const names = members.map((item) => sanitize(nameOf(item)) || hexId(item.ID)).toSorted();
  throw new NameLookupError(
    etcdctlMessage,
    `${sanitize(name)}: no member has this name; the members are ${names.join(", ")}`,
  );
}

/** Throws if the name is ambiguous. An empty name, such as an unset variable, never selects an unstarted member. */
export function findByName(members: readonly NamedMember[], name: string): Member | undefined {
  const matches = members.filter((item) => name !== "" && nameOf(item) === name);
  const ids = matches.map(({ ID }) => ID);
  rejectAmbiguous(sanitize(name), ids);
  return matches[0];
}

/** Adds a hint to the error if the argument was parsed as an ID but matches a member's name or decimal ID. */
async function addNameHint(session: Session, argument: string, error: unknown): Promise<unknown> {
  if (!hasStatus(error, EtcdErrors.memberNotFound, EtcdErrors.badLeaderTransferee)) return error;
  const list = await listMembers(session);
  const members = "value" in list ? await withAddedNames(list.value, session) : [];
  const named = members.find((member) => [nameOf(member), String(member.ID)].includes(argument));
  if (named === undefined) return error;
  const kind = nameOf(named) === argument ? "name" : "decimal ID";
  const reason = `${argument}: no member has this ID (a hexadecimal argument is always treated as an ID); the member with this ${kind} has ID ${hexId(named.ID)}`;
  return commandError(formatError(error), { cause: new Explanation(reason) });
}

export function listMembers(session: Session): Promise<Observation<readonly Member[]>> {
  return new Prober(session).probe(
    undefined,
    async (client, options) => (await client.cluster.memberList(options)).members,
  );
}

export const REPLICAS_UNSUPPORTED_MESSAGE =
  "read replicas require Kvorum on all members; etcd does not support them";
