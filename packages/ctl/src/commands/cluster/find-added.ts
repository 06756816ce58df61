/** Decides for `member add --if-not-exists` whether the cluster already has the member. */
import { areSameUrls, sharesUrl } from "@kvorum/proto";
import { quote } from "@kvorum/proto/go";
import { kvorumctl } from "../../advice/suggested-command.ts";
import { commandError } from "../../ctl-error.ts";
import { type NamedMember, nameOf } from "../../diagnosis/added-names.ts";
import { sanitize } from "../../diagnosis/format-findings.ts";
import { hexId } from "../../printers/table-data.ts";
import { addressOf, foldName } from "./near-match.ts";

export type Addition = Pick<NamedMember, "name" | "peerURLs" | "isLearner" | "isReadReplica">;

export function roleOf({
  isLearner,
  isReadReplica,
}: Pick<Addition, "isLearner" | "isReadReplica">): string {
  if (isReadReplica) return "read replica";
  return isLearner ? "learner" : "voter";
}

function rejectNearMatch(members: readonly NamedMember[], { name, peerURLs }: Addition): void {
  const [folded, addresses] = [foldName(name), peerURLs.map(addressOf)];
  const similar = members.find(
    (member) =>
      (folded !== "" &&
        [foldName(nameOf(member)), hexId(member.ID), String(member.ID)].includes(folded)) ||
      member.peerURLs.some((url) => addresses.includes(addressOf(url))),
  );
  if (similar === undefined) return;
  const found = `${nameOf(similar) || hexId(similar.ID)} at ${similar.peerURLs.join(",")}`;
  throw commandError(
    `no member was added, because ${quote(name)} resembles member ${sanitize(found)}: ` +
      "use its exact name and address, or omit --if-not-exists to add another member",
  );
}

/** Throws if a member has the name or a URL of `wanted`, but differs otherwise, or if it nearly has one of them. */
export function findAdded(
  members: readonly NamedMember[],
  wanted: Addition,
): NamedMember | undefined {
  const member =
    members.find(({ peerURLs }) => sharesUrl(peerURLs, wanted.peerURLs)) ??
    members.find((item) => nameOf(item) === wanted.name);
  if (member === undefined) {
    rejectNearMatch(members, wanted);
    return undefined;
  }
  const name = nameOf(member);
  // A script that is rerun may have promoted its learner already.
  const isPromoted = roleOf(wanted) === "learner" && !member.isLearner && member.name !== "";
  const isSame =
    areSameUrls(member.peerURLs, wanted.peerURLs) &&
    (name === "" || name === wanted.name) &&
    (isPromoted || roleOf(member) === roleOf(wanted));
  if (isSame) return member;
  const found = `a ${roleOf(member)}${name && ` named ${name}`} at ${member.peerURLs.join(",")}`;
  throw commandError(
    `no member was added, because the cluster already has ${sanitize(found)}: ` +
      `choose another name and address, or first run ${kvorumctl("member remove", [hexId(member.ID)])}`,
  );
}
