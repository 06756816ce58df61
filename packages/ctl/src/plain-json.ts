/** JSON output of extension commands. Text stays readable, whereas etcdctl's JSON base64-encodes keys and values. */
import { attempt } from "@kvorum/proto";

/** Characters that JSON allows in strings, but that control a terminal or hide text from a reader. */
export const CONTROL_CHARACTERS: RegExp =
  /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

export const escapeControl = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** Serializes a value as one line of JSON that is safe to print on a terminal. */
export function toSafeJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(CONTROL_CHARACTERS, escapeControl);
}

export type Fields = Readonly<Record<string, unknown>>;

export const isJson = (text: string): boolean => parseJson(text) !== undefined;

/**
 * Returns undefined for invalid JSON, because the parser's message quotes the text, which may be a secret. `toNumber`
 * receives the text of each number, which a double may round.
 */
export function parseJson(text: string, toNumber?: (text: string) => unknown): unknown {
  const revive = (_name: string, value: unknown, context?: { source: string }): unknown =>
    typeof value === "number" ? toNumber!(context!.source) : value;
  return attempt((): unknown => JSON.parse(text, toNumber && revive));
}
