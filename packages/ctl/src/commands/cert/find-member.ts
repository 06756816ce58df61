import { parseUint64 } from "@kvorum/proto/go";
import { badArguments } from "../shared/arguments.ts";
import type { MemberPki } from "../shared/signers.ts";

/** Looks up a member by hexadecimal ID or by name. */
export function findMember(members: readonly MemberPki[], argument: string): MemberPki {
  const { value: id } = parseUint64(argument, 16);
  const byId = members.filter((member) => member.id === id);
  const [found, ...others] =
    byId.length > 0 ? byId : members.filter(({ name }) => name === argument);
  if (found === undefined) {
    const names = members.map(({ name }) => name).join(", ");
    throw badArguments(`there is no member ${JSON.stringify(argument)}; the members are ${names}`);
  }
  if (others.length > 0) throw badArguments(`several members are named ${argument}; give the ID`);
  return found;
}
