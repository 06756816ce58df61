/** Finds the member that an argument probably means, so that `--if-exists` and `--if-not-exists` do not overlook it. */
import { canonicalUrl } from "@kvorum/proto";
import { type NamedMember, nameOf } from "../../diagnosis/added-names.ts";
import { hexId } from "../../printers/table-data.ts";

/** A shorter start of an ID could be an unrelated name. */
const ID_PREFIX_LENGTH_MIN = 7;
const OUTER_PUNCTUATION = /^[^\p{L}\p{N}]+|[^\p{L}\p{N}]+$/gu;
const FIELD_SEPARATORS = /[\s,;="'|│]+/;

/** Removes what scripts add by accident: case, and the quotes, punctuation and white space around the text. */
export const foldName = (text: string): string =>
  text.normalize("NFKC").toLowerCase().replaceAll(OUTER_PUNCTUATION, "");

/** Returns the canonical `host:port` of a URL, or its host if it has no port. */
export const addressOf = (url: string): string =>
  foldName(canonicalUrl(url.replace(/^\w+:\/\/([^/]+).*$/s, "$1")));

function resemblesId(id: bigint, word: string): boolean {
  const hex = word.replace(/^0x/, "").replace(/^0+/, "");
  if (hex.length >= ID_PREFIX_LENGTH_MIN && hexId(id).startsWith(hex)) return true;
  // Programs that read JSON numbers as doubles, such as jq 1.6, round a decimal ID.
  return hex === hexId(id) || (/^[\d.]+(?:e\+\d+)?$/.test(word) && Number(word) === Number(id));
}

function resemblesUrl(url: string, text: string): boolean {
  const address = addressOf(url);
  const given = addressOf(text.replace(/[^\w\]]+$/, ""));
  return given === address || given === foldName(address.replace(/:\d+$/, ""));
}

/** The argument may also be a list or a line of `member list`, so each of its fields is compared. */
export function findNearMatch(
  members: readonly NamedMember[],
  argument: string,
): NamedMember | undefined {
  const fields = [argument, ...argument.split(FIELD_SEPARATORS)].filter(foldName);
  const resembles = (member: NamedMember, field: string): boolean =>
    foldName(field) === foldName(nameOf(member)) ||
    resemblesId(member.ID, foldName(field)) ||
    [...member.peerURLs, ...member.clientURLs].some((url) => resemblesUrl(url, field));
  return members.find((member) => fields.some((field) => resembles(member, field)));
}
