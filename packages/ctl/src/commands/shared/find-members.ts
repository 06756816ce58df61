import { parseUint64 } from "@kvorum/proto/go";
import { type Named, nameOf } from "../../diagnosis/added-names.ts";

/** Member IDs are random, so they are rarely shorter, and names rarely look like this. */
export const MEMBER_ID: RegExp = /^[0-9a-f]{13,16}$/;

/** Looks up members by hexadecimal ID, falling back to the name, which several members may share. */
export function findMembers<T extends Named & { readonly id: bigint }>(
  members: readonly T[],
  argument: string,
): readonly T[] {
  const id = parseUint64(argument, 16).value;
  const byId = members.filter((member) => member.id === id);
  return byId.length > 0 ? byId : members.filter((member) => nameOf(member) === argument);
}
