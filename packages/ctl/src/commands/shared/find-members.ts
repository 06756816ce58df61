import { parseUint64 } from "@kvorum/proto/go";
import { badArguments } from "../../ctl-error.ts";
import { type Named, nameOf } from "../../diagnosis/added-names.ts";
import { parseDecimalMemberId } from "../../input/ids.ts";
import { hexId } from "../../printers/table-data.ts";

/** Member IDs are random, so they are rarely shorter, and names rarely look like this. */
export const MEMBER_ID: RegExp = /^[0-9a-f]{13,16}$/;

/** Looks up members by hexadecimal ID, then by name, which several members may share, and then by decimal ID. */
export function findMembers<T extends Named & { readonly id: bigint }>(
  members: readonly T[],
  argument: string,
): readonly T[] {
  const id = parseUint64(argument, 16).value;
  const byId = members.filter((member) => member.id === id);
  if (byId.length > 0) return byId;
  const byName = members.filter((member) => nameOf(member) === argument);
  const decimalId = parseDecimalMemberId(argument);
  return byName.length > 0 ? byName : members.filter((member) => member.id === decimalId);
}

/** Throws if a name, which `label` displays, has selected more than one member. */
export function rejectAmbiguous(label: string, ids: readonly bigint[]): void {
  if (ids.length < 2) return;
  const choices = ids.map(hexId).join(" or ");
  throw badArguments(`${ids.length} members are named ${label}: specify one by ID, ${choices}`);
}
