import { parseUint64 } from "@kvorum/proto/go";

/** Looks up members by hexadecimal ID, falling back to the name, which several members may share. */
export function findMembers<T extends { readonly id: bigint; readonly name: string }>(
  members: readonly T[],
  argument: string,
): readonly T[] {
  const id = parseUint64(argument, 16).value;
  const byId = members.filter((member) => member.id === id);
  return byId.length > 0 ? byId : members.filter(({ name }) => name === argument);
}
