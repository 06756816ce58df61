/**
 * Finds the next step of a replacement. The answer depends on nothing but the cluster's present members, so a
 * replacement that was interrupted goes on when the same command is typed again.
 *
 * A member that is down is removed first: it only counts against the quorum, and etcd accepts no new member while a
 * voting one is down. A member that runs keeps its vote until the new one has its own.
 */
import { CtlError } from "../../../ctl-error.ts";
import { plain } from "../../../diagnosis/findings-text.ts";
import { ExitCode } from "../../../exit-codes.ts";
import { parseUint64 } from "../../../go/strconv.ts";
import { hexId } from "../../../printers/rows.ts";
import type { MemberState } from "./cluster-view.ts";

export interface Replacement {
  /** The name or id of the old member. */
  readonly old: string;
  /** The name of the new member. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** The id of the new member once it is known, so that it is never taken for the old one. */
  readonly newId?: bigint | undefined;
}

export type Step =
  | { readonly kind: "remove"; readonly member: MemberState }
  | { readonly kind: "add" }
  /** Wait until somebody has started the new member. */
  | { readonly kind: "start"; readonly member: MemberState }
  | { readonly kind: "promote"; readonly member: MemberState };

/** A member's name as people read it; without one, its address. */
export function nameOf({ name, peerUrls }: MemberState): string {
  return plain(name === "" ? peerUrls.join(",") : name);
}

export function refusal(message: string): CtlError {
  return new CtlError(ExitCode.error, message);
}

/** The members that an argument means: the one with this id, or else all with this name. */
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

/** Tells the old member from the new one. They may share their name, and one after the other also their address. */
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
    throw refusal(`several members are named ${plain(old)}: say which one by its id, ${ids}`);
  }
  return { old: first, fresh };
}

/** Undefined when nothing is left to do. Throws if another member is in the way. */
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
    throw refusal(`${url} is the address of ${nameOf(fresh)}; give that of the new member`);
  }
  if (fresh.isLearner) return { kind: fresh.name === "" ? "start" : "promote", member: fresh };
  return old && { kind: "remove", member: old };
}

/** Refuses a second new member beside one that is on its way, and a name that is taken. */
function checkRoom(
  members: readonly MemberState[],
  { name, newId }: Replacement,
  old: MemberState | undefined,
): void {
  if (newId !== undefined) throw refusal("somebody has removed the new member meanwhile");
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined) {
    const remove = `kvorumctl member remove ${hexId(learner.id)}`;
    throw refusal(
      `another new member is on its way, ${nameOf(learner)}: wait until it has its vote, or take it out: ${remove}`,
    );
  }
  const namesake = members.find((member) => member.name === name);
  if (namesake === undefined || (namesake === old && !old.isRunning)) return;
  const what = namesake === old ? "still runs" : "is another member";
  throw refusal(`${nameOf(namesake)} ${what}: give the new member a name of its own by --name`);
}
