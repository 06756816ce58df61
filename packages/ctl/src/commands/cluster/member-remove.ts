/** `member remove`: removes a member, after it has passed on the CA key if it is the only signer. */
import {
  EtcdError,
  EtcdErrors,
  hasStatus,
  type MemberListResponse,
  type MemberRemoveResponse,
  Members,
} from "@kvorum/proto";
import { parseUint64, quote } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments, commandError, CtlError } from "../../ctl-error.ts";
import { type NamedMember, nameOf, withAddedNames } from "../../diagnosis/added-names.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { Prober } from "../../diagnosis/prober.ts";
import { parseDecimalMemberId } from "../../input/ids.ts";
import type { Io } from "../../io/io.ts";
import { hexId } from "../../printers/table-data.ts";
import { type Report, textListing } from "../../report.ts";
import type { Session } from "../../session/session.ts";
import { MEMBER_ID } from "../shared/find-members.ts";
import {
  applyChange,
  changeMember,
  findByName,
  isName,
  outcomeFor,
  parseMemberArgument,
  retryUnhealthy,
} from "./change-member.ts";
import { dryRun } from "./dry-run.ts";
import {
  countAfterChange,
  countRunning,
  formatToleranceWarning,
  printsWarnings,
} from "./fault-tolerance.ts";
import { roleOf } from "./find-added.ts";
import { findNearMatch } from "./near-match.ts";
import { formatRejoinWarning } from "./rejoin-warning.ts";
import {
  adviseRotation,
  asHolder,
  checkCanHandOver,
  handOverKey,
  isLastSigner,
  type RotationAdvice,
} from "./replacement/ca-key.ts";
import { ClusterView } from "./replacement/cluster-view.ts";
import { explainingRefusal } from "./explain-refusal.ts";
import { readDetails, readLocalMembers } from "./read-details.ts";

/** An unset variable may arrive with the quotes or the line ending around it. */
const isBlank = (argument: string): boolean => /^[\s"',]*$/.test(argument);

export const memberRemove: Command = explainingRefusal("remove", async (context) => {
  const { args, flags, io } = context;
  const argument = parseMemberArgument(args);
  const ifExists = flags.bool("if-exists");
  if (ifExists && isBlank(argument)) throw badArguments("the member's name or ID is empty");
  const session = await context.session();
  const { client, call } = session;
  // The list is linearizable, whereas a lagging member may reject the removal of a new member as not found.
  const reportIfAbsent = async (): Promise<Report | undefined> => {
    if (!ifExists) return undefined;
    const list = await call((options) => client.cluster.memberList(options));
    const members = await withAddedNames(list.members, session);
    return isAbsent(members, argument) ? reportAbsent(session, list, argument) : undefined;
  };
  const absent = await reportIfAbsent();
  if (absent !== undefined) return absent;
  const isForced = flags.bool("force");
  if (flags.bool("dry-run")) {
    const apply = (id: bigint): Promise<Report> => preview(session, io, id, isForced);
    return (await changeMember(session, argument, apply)).response;
  }
  const isExtension = ifExists || isForced || isName(argument);
  let rotateCa: RotationAdvice | undefined;
  let rejoins = false;
  let warns = false;
  // Its connections serve every step, which would otherwise each cost a TLS handshake with every member.
  const prober = new Prober(session);
  try {
    const { id, response } = await changeMember(session, argument, async (ID) => {
      [{ rotateCa, rejoins }, warns] = await Promise.all([
        prepareRemoval(session, io, ID, { isForced, prober }),
        printsWarnings(context) && mayBeVoter(session, ID, prober),
      ]);
      return isExtension ? retryUnhealthy(() => remove(session, ID)) : remove(session, ID);
    });
    if (rotateCa !== undefined) io.err(`Warning: ${rotateCa.message}\n`);
    if (rejoins) io.err(`${formatRejoinWarning(argument)}\n`);
    if (warns) io.err(formatToleranceWarning(await countAfterChange(session, response, prober)));
    const outcome = outcomeFor(session, isExtension || rotateCa !== undefined);
    return { kind: "memberRemove", id, response, outcome: outcome && { ...outcome, rotateCa } };
  } catch (error) {
    // A concurrent or killed run can remove the member before this one looks up its name or sends its request.
    const isNotFound = error instanceof CtlError || hasStatus(error, EtcdErrors.memberNotFound);
    const removed = isNotFound ? await reportIfAbsent() : undefined;
    if (removed === undefined) throw error;
    return removed;
  }
});

async function mayBeVoter(session: Session, id: bigint, prober: Prober): Promise<boolean> {
  const members = (await readLocalMembers(session, prober))?.members ?? [];
  return !members.some(({ ID, isLearner }) => ID === id && isLearner);
}

function remove(session: Session, id: bigint): Promise<MemberRemoveResponse> {
  return applyChange(
    session,
    (options) => session.client.cluster.memberRemove(id, options),
    (members) => members.every(({ ID }) => ID !== id),
  );
}

async function preview(session: Session, io: Io, id: bigint, isForced: boolean): Promise<Report> {
  const members = await new ClusterView(session).read();
  const leaving = members.find((member) => member.id === id);
  if (leaving === undefined) throw EtcdError.from(EtcdErrors.memberNotFound);
  if (!isForced) checkCanHandOver(members, leaving);
  const holder = asHolder(members, leaving);
  const handOver = isLastSigner(members, leaving) ? ", after it has passed on the CA key" : "";
  const rotation = holder === undefined ? "" : "; the CA would then need a rotation";
  const { peerUrls, isLearner, isReadReplica } = leaving;
  const name = nameOf(leaving);
  return dryRun(session, io, {
    action: `remove the ${roleOf(leaving)} ${sanitize(name || peerUrls.join(","))} (${hexId(id)})${handOver}${rotation}`,
    member: { id: hexId(id), name, peerUrls, isLearner, isReadReplica },
    after: countRunning(members.filter((member) => member !== leaving)),
    check: (client, options) => client.call(Members.checkRemove, { id }, options),
  });
}

/**
 * A member whose name looks like an ID is not absent: the removal then fails, and says how to select it. Throws if the
 * argument resembles a member, or may be the name of a member whose name is unknown.
 */
export function isAbsent(members: readonly NamedMember[], argument: string): boolean {
  const id = isName(argument) ? parseDecimalMemberId(argument) : parseUint64(argument, 16).value;
  if (members.some(({ ID }) => ID === id) || findByName(members, argument) !== undefined)
    return false;
  const similar = findNearMatch(members, argument);
  if (similar !== undefined) {
    const [similarId, name] = [hexId(similar.ID), nameOf(similar) || similar.peerURLs.join(",")];
    throw badArguments(
      `${quote(argument)} is not a member's exact name or ID, but resembles member ${sanitize(name)} (${similarId}); ` +
        `nothing was changed; if you mean that member, run ${kvorumctl("member remove", [similarId])}`,
    );
  }
  const unnamed = members.find((member) => nameOf(member) === "");
  // A short name such as db2 is a hexadecimal number too.
  const isId =
    MEMBER_ID.test(argument.toLowerCase()) || parseDecimalMemberId(argument) !== undefined;
  if (unnamed === undefined || isId) return true;
  const label = `${hexId(unnamed.ID)} at ${sanitize(unnamed.peerURLs.join(","))}`;
  throw commandError(
    `cannot tell whether ${sanitize(argument)} is a member: member ${label} has no name until it starts; to remove it, use its ID`,
  );
}

function reportAbsent(
  session: Session,
  { header, members }: MemberListResponse,
  argument: string,
): Report {
  if (session.printer.format !== "simple") {
    const outcome = { changed: false };
    return { kind: "memberRemove", id: 0n, response: { header, members }, outcome };
  }
  const line = `Member ${sanitize(argument)} is not in cluster ${hexId(header?.clusterId ?? 0n)}: nothing was changed`;
  return textListing([line], { changed: false });
}

/** Has the member pass on the CA key if necessary. Returns the advice to print once it has been removed. */
export async function prepareRemoval(
  session: Session,
  io: Io,
  id: bigint,
  { isForced = false, prober = new Prober(session) }: { isForced?: boolean; prober?: Prober } = {},
): Promise<{ readonly rotateCa?: RotationAdvice | undefined; readonly rejoins: boolean }> {
  const details = await readDetails(session, prober);
  const rejoins = "value" in details && details.value?.autoJoin === true;
  // Only Kvorum with TLS has signers. Other clusters are spared the probes, which take seconds if a member is down. One
  // that does not respond may come back in time for the removal, which must not skip the handover.
  if ("value" in details && !details.value?.certificates.length) return { rejoins };
  await session.checkWritable();
  const members = await new ClusterView(session, prober).read();
  const leaving = members.find((member) => member.id === id);
  if (leaving === undefined) return { rejoins };
  const handOver = await handOverKey(session, members, { leaving, isForced });
  if (handOver !== undefined) io.err(`${handOver}\n`);
  const holder = asHolder(members, leaving);
  return {
    rotateCa: holder && adviseRotation(members, holder),
    rejoins: leaving.response?.details?.autoJoin ?? rejoins,
  };
}
