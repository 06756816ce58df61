/** Completes the arguments of `member replace` from the cluster's state, which may be that of an earlier run. */
import { sharesUrl } from "@kvorum/proto";
import { commandError } from "../../../ctl-error.ts";
import { sanitize } from "../../../diagnosis/format-findings.ts";
import { findMembers, MEMBER_ID } from "../../shared/find-members.ts";
import { asHolder, findRemovedHolder, type FormerHolder } from "./ca-key.ts";
import type { MemberInfo } from "./cluster-view.ts";
import { displayName, findOldAndNew, type Replacement } from "./next-step.ts";
import { nameOf } from "../../../diagnosis/added-names.ts";

/** Fills in defaults: the new member inherits the old member's name and peer URLs unless they were specified. */
export function resolveReplacement(
  members: readonly MemberInfo[],
  requested: Replacement,
): Replacement {
  const { old } = requested;
  const peerUrls = resolvePeerUrls(members, requested);
  const name = requested.name || defaultName(members, old, peerUrls);
  const replacement = { old, name, peerUrls };
  const { old: oldMember, joiner } = findOldAndNew(members, replacement);
  if (requested.isReadReplica === true && oldMember?.isReadReplica === false) {
    throw commandError(`${displayName(oldMember)} is not a read replica: omit --read-replica`);
  }
  const isReadReplica =
    requested.isReadReplica === true || (oldMember ?? joiner)?.isReadReplica === true;
  // Names are reused, so only its ID shows that a removed signer is the member being replaced.
  const wasSigner = oldMember?.isSigner ?? findRemovedHolder(members, old)?.id === old;
  const hasSigner = members.some(
    ({ isSigner, isRunning }) => isSigner === true && isRunning !== false,
  );
  return {
    ...replacement,
    needsKey: wasSigner && hasSigner,
    ...(isReadReplica && { isReadReplica }),
  };
}

/** Returns the old member if it has held the CA key, even if an earlier run removed it. */
export function findOldHolder(
  members: readonly MemberInfo[],
  replacement: Replacement,
): FormerHolder | undefined {
  const { old } = findOldAndNew(members, replacement);
  return old === undefined ? findRemovedHolder(members, replacement.old) : asHolder(members, old);
}

const findAt = (members: readonly MemberInfo[], urls: readonly string[]): MemberInfo | undefined =>
  members.find(({ peerUrls }) => sharesUrl(peerUrls, urls));

function resolvePeerUrls(
  members: readonly MemberInfo[],
  { old, name, peerUrls, isReadReplica = false }: Replacement,
): readonly string[] {
  const [oldMember, duplicate] = findMembers(members, old);
  if (peerUrls.length > 0) {
    const isKnown = oldMember !== undefined || findAt(members, peerUrls) !== undefined;
    if (!isKnown && !isReadReplica && !mayBeMissingVoter(members)) {
      throw unknownMemberError(members, old);
    }
    return peerUrls;
  }
  if (duplicate !== undefined) {
    throw commandError(
      `several members are named ${sanitize(old)}: also specify the new member's --peer-urls`,
    );
  }
  // A learner that was added under another name belongs to another change.
  const mayBeJoiner = ({ addedName }: MemberInfo): boolean =>
    addedName === undefined || (name === "" && MEMBER_ID.test(old));
  const unstarted = members
    .filter((member) => member.isLearner && member.name === "")
    .filter(mayBeJoiner);
  const joiner =
    oldMember ??
    members.find((member) => name !== "" && nameOf(member) === name) ??
    unstarted.find((member) => member.isReadReplica === isReadReplica) ??
    unstarted[0];
  if (joiner === undefined) throw unknownMemberError(members, old);
  return joiner.peerUrls;
}

function defaultName(members: readonly MemberInfo[], old: string, urls: readonly string[]): string {
  const [oldMember] = findMembers(members, old);
  if (!MEMBER_ID.test(old)) return oldMember?.name || old;
  const member = oldMember ?? findAt(members, urls);
  if (member !== undefined && nameOf(member) !== "") return nameOf(member);
  throw commandError(`the name of member ${old} is unknown: name the new member with --name`);
}

/**
 * Reports whether an interrupted replacement may already have removed a member, as an even number of voters suggests.
 * With an odd number, an unknown member name is treated as a typo.
 */
function mayBeMissingVoter(members: readonly MemberInfo[]): boolean {
  return members.filter(({ isLearner }) => !isLearner).length % 2 === 0;
}

function unknownMemberError(members: readonly MemberInfo[], old: string): Error {
  const names = members.map(displayName).toSorted().join(", ");
  const hint = mayBeMissingVoter(members)
    ? "; to resume an interrupted replacement, pass the new member's address with --peer-urls"
    : "";
  return commandError(`${sanitize(old)}: no member has this name; the members are ${names}${hint}`);
}
