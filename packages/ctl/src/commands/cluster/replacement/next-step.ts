/**
 * Determines the next step of a replacement. The result depends only on the current membership, so rerunning
 * the same command resumes an interrupted replacement.
 *
 * A member that is down is removed first: it only counts against the quorum, and etcd rejects new members
 * while a voter is down. A member that may be running remains a voter until the new member is promoted.
 */
import { sharesUrl } from "@kvorum/proto";
import { kvorumctl } from "../../../advice/suggested-command.ts";
import { commandError } from "../../../ctl-error.ts";
import { sanitize } from "../../../diagnosis/format-findings.ts";
import { hexId } from "../../../printers/table-data.ts";
import { findMembers } from "../../shared/find-members.ts";
import type { MemberInfo } from "./cluster-view.ts";
import { nameOf } from "../../../diagnosis/added-names.ts";

export interface Replacement {
  /** The name or ID of the old member. */
  readonly old: string;
  /** The name of the new member. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** The ID of the new member once it is known, so that it is never mistaken for the old one. */
  readonly newId?: bigint | undefined;
  /** True if the new member must receive the CA key, because the old one was a signer. */
  readonly needsKey?: boolean;
  /** True if both members are read replicas. */
  readonly isReadReplica?: boolean;
}

export type Step =
  | { readonly kind: "remove"; readonly member: MemberInfo }
  | { readonly kind: "add" }
  /** Wait until the operator starts the new member. */
  | { readonly kind: "start"; readonly member: MemberInfo }
  | { readonly kind: "promote"; readonly member: MemberInfo }
  /** Wait until the new read replica serves clients. */
  | { readonly kind: "catch-up"; readonly member: MemberInfo }
  | { readonly kind: "add-signer"; readonly member: MemberInfo };

/** Returns a member's display name, or its peer URLs if it has no name. */
export function displayName({ name, peerUrls }: MemberInfo): string {
  return sanitize(name === "" ? peerUrls.join(",") : name);
}

export function describeUnknown(member: MemberInfo): string {
  return (
    `${displayName(member)} may still be running, and this host cannot confirm with the leader that it is down: ` +
    "add the leader to --endpoints, use --force if the member has failed"
  );
}

/** True for a learner until it is promoted, and for a read replica until it has started. */
function isJoining({ name, isLearner, isReadReplica }: MemberInfo): boolean {
  return isReadReplica ? name === "" : isLearner;
}

interface OldAndNew {
  readonly old: MemberInfo | undefined;
  readonly joiner: MemberInfo | undefined;
}

/** Identifies the old and the new member. They may have the same name, and the new one may reuse the old one's URL. */
export function findOldAndNew(members: readonly MemberInfo[], replacement: Replacement): OldAndNew {
  const { old, peerUrls, newId } = replacement;
  const matches = findMembers(members, old);
  const candidate =
    members.find(({ id }) => id === newId) ??
    members.find((member) => sharesUrl(member.peerUrls, peerUrls));
  const isOldMember =
    candidate !== undefined &&
    candidate.id !== newId &&
    !isJoining(candidate) &&
    candidate.isRunning !== true &&
    matches.includes(candidate);
  const joiner = isOldMember ? undefined : candidate;
  const [first, ...others] = matches.filter((member) => member !== joiner);
  if (others.length > 0) {
    const ids = [first, ...others].map((member) => hexId(member?.id ?? 0n)).join(" or ");
    throw commandError(`several members are named ${sanitize(old)}: specify one by ID, ${ids}`);
  }
  return { old: first, joiner };
}

/** Returns undefined when the replacement is complete. Throws if another member conflicts with it. */
export function nextStep(
  members: readonly MemberInfo[],
  replacement: Replacement,
): Step | undefined {
  const { old, joiner } = findOldAndNew(members, replacement);
  if (joiner === undefined) {
    checkCanAdd(members, replacement, old);
    return old?.isRunning === false ? { kind: "remove", member: old } : { kind: "add" };
  }
  const hasOtherRole = joiner.isReadReplica !== (replacement.isReadReplica === true);
  if (hasOtherRole || (joiner.name !== "" && joiner.name !== replacement.name)) {
    const url = sanitize(replacement.peerUrls.join(","));
    throw commandError(
      `${url} is the address of ${describeOccupant(joiner, hasOtherRole)}; specify the new member's address`,
    );
  }
  if (isJoining(joiner)) return { kind: joiner.name === "" ? "start" : "promote", member: joiner };
  if (joiner.isReadReplica && !(joiner.isRunning === true && joiner.isServing)) {
    return { kind: "catch-up", member: joiner };
  }
  if (replacement.needsKey === true && joiner.isSigner !== true) {
    return { kind: "add-signer", member: joiner };
  }
  if (old === undefined) checkIsIntact(members, joiner);
  return old && { kind: "remove", member: old };
}

function describeOccupant(member: MemberInfo, hasOtherRole: boolean): string {
  if (!hasOtherRole) return displayName(member);
  const label = sanitize(member.name) || hexId(member.id);
  return `${label}, which is ${member.isReadReplica ? "" : "not "}a read replica`;
}

/** A running member at the new address is taken for the finished replacement, which a damaged one cannot be. */
function checkIsIntact(members: readonly MemberInfo[], member: MemberInfo): void {
  const { faults = [] } = member.response?.details?.health ?? {};
  const isDivergent = members.some(({ response }) =>
    response?.details?.divergence?.peers.some(({ id }) => id === hexId(member.id)),
  );
  const problem = isDivergent
    ? "holds another history"
    : faults.some(({ kind }) => kind === "fileLost" || kind === "corrupt") && "has damaged data";
  if (problem === false) return;
  throw commandError(
    `${displayName(member)} ${problem}, and is still running: save its data as ${kvorumctl("status")} shows, stop it, and rerun the command`,
  );
}

/** Throws if another member is still joining or the name is already in use. */
function checkCanAdd(
  members: readonly MemberInfo[],
  { name, peerUrls, newId, isReadReplica }: Replacement,
  old: MemberInfo | undefined,
): void {
  if (newId !== undefined) throw commandError("the new member was removed by another client");
  const learner = members.find((member) => member.isLearner && !member.isReadReplica);
  if (learner !== undefined && isReadReplica !== true) {
    const remove = kvorumctl("member remove", [hexId(learner.id)]);
    throw commandError(
      `another member, ${displayName(learner)}, is still joining: wait until it is promoted, or remove it: ${remove}`,
    );
  }
  if (old !== undefined && old.isRunning === undefined) {
    const mustGoFirst = old.name === name || sharesUrl(old.peerUrls, peerUrls);
    if (mustGoFirst) {
      const alternative = "or give the new member another --name and --peer-urls";
      throw commandError(`${describeUnknown(old)}, ${alternative}`);
    }
  }
  const sameName = members.find((member) => nameOf(member) === name);
  if (sameName === undefined || (sameName === old && old.isRunning === false)) return;
  const conflict = sameName === old ? "is still running" : "is another member";
  throw commandError(
    `${displayName(sameName)} ${conflict}: choose a different name for the new member with --name`,
  );
}
