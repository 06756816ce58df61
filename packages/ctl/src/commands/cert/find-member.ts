import { badArguments } from "../../ctl-error.ts";
import type { MemberPki } from "../shared/signers.ts";
import { findMembers } from "../shared/find-members.ts";

/** Looks up a member by hexadecimal ID or by name. */
export function findMember(members: readonly MemberPki[], argument: string): MemberPki {
  const [found, ...others] = findMembers(members, argument);
  if (found === undefined) {
    const names = members.map(({ name }) => name).join(", ");
    throw badArguments(`there is no member ${JSON.stringify(argument)}; the members are ${names}`);
  }
  if (others.length > 0) throw badArguments(`several members are named ${argument}; give the ID`);
  return found;
}
