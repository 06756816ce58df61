/**
 * Determines the next step of a replacement. The result depends only on the current membership, so rerunning
 * the same command resumes an interrupted replacement.
 *
 * A member that is down is removed first: it only counts against the quorum, and etcd rejects new members
 * while a voter is down. A running member remains a voter until the new member is promoted.
 */
import { CtlError } from "../../../ctl-error.ts";
import { plain } from "../../../diagnosis/findings-text.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { parseUint64 } from "../../../go/strconv.ts";
import { hexId } from "../../../printers/rows.ts";
import type { MemberState } from "./cluster-view.ts";

export interface Replacement {
  /** The name or ID of the old member. */
  readonly old: string;
  /** The name of the new member. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** The ID of the new member once it is known, so that it is never mistaken for the old one. */
  readonly newId?: bigint | undefined;
}

export type Step =
  | { readonly kind: "remove"; readonly member: MemberState }
  | { readonly kind: "add" }
  /** Wait until the operator starts the new member. */
  | { readonly kind: "start"; readonly member: MemberState }
  | { readonly kind: "promote"; readonly member: MemberState };

/** Returns a member's display name, or its peer URLs if it has no name. */
export function nameOf({ name, peerUrls }: MemberState): string {
  return plain(name === "" ? peerUrls.join(",") : name);
}

export function refusal(message: string): CtlError {
  return new CtlError(ExitCode.error, message);
}

/** Returns the member whose ID matches the argument, or else all members with that name. */
export function membersCalled(
  members: readonly MemberState[],
  argument: string,
): readonly MemberState[] {
  const id = parseUint64(argument, 16).value;
  const byId = members.filter((member) => member.id === id);
  return byId.length > 0 ? byId : members.filter(({ name }) => name === argument);
}

interface Pair {
  readonly old: MemberState | undefined;
  readonly fresh: MemberState | undefined;
}

/**
 * Identifies the old and the new member. They may have the same name, and the new one may reuse the old one's
 * URL.
 */
export function pairIn(members: readonly MemberState[], replacement: Replacement): Pair {
  const { old, peerUrls, newId } = replacement;
  const called = membersCalled(members, old);
  const there =
    members.find(({ id }) => id === newId) ??
    members.find((member) => member.peerUrls.some((url) => peerUrls.includes(url)));
  const isLost =
    there !== undefined &&
    there.id !== newId &&
    !there.isLearner &&
    !there.isRunning &&
    called.includes(there);
  const fresh = isLost ? undefined : there;
  const [first, ...others] = called.filter((member) => member !== fresh);
  if (others.length > 0) {
    const ids = [first, ...others].map((member) => hexId(member?.id ?? 0n)).join(" or ");
    throw refusal(`several members are named ${plain(old)}: specify one by ID, ${ids}`);
  }
  return { old: first, fresh };
}

/** Returns undefined when the replacement is complete. Throws if another member conflicts with it. */
export function nextStep(
  members: readonly MemberState[],
  replacement: Replacement,
): Step | undefined {
  const { old, fresh } = pairIn(members, replacement);
  if (fresh === undefined) {
    checkRoom(members, replacement, old);
    return old?.isRunning === false ? { kind: "remove", member: old } : { kind: "add" };
  }
  if (fresh.name !== "" && fresh.name !== replacement.name) {
    const url = plain(replacement.peerUrls.join(","));
    throw refusal(`${url} is the address of ${nameOf(fresh)}; specify the new member's address`);
  }
  if (fresh.isLearner) return { kind: fresh.name === "" ? "start" : "promote", member: fresh };
  return old && { kind: "remove", member: old };
}

/** Throws if another member is still joining or the name is already in use. */
function checkRoom(
  members: readonly MemberState[],
  { name, newId }: Replacement,
  old: MemberState | undefined,
): void {
  if (newId !== undefined) throw refusal("the new member was removed by another client");
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined) {
    const remove = `kvorumctl member remove ${hexId(learner.id)}`;
    throw refusal(
      `another member, ${nameOf(learner)}, is still joining: wait until it is promoted, or remove it: ${remove}`,
    );
  }
  const namesake = members.find((member) => member.name === name);
  if (namesake === undefined || (namesake === old && !old.isRunning)) return;
  const what = namesake === old ? "is still running" : "is another member";
  throw refusal(
    `${nameOf(namesake)} ${what}: choose a different name for the new member with --name`,
  );
}
