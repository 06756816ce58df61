/** JSON of our own commands, with text as text: etcdctl's JSON has keys and values in base64. */

/** Characters that JSON allows in strings, but that control a terminal or hide text from a reader. */
export const CONTROLS: RegExp = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

export const escapedControl = (character: string): string =>
  `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** One line of JSON that is safe on a terminal. */
export function plainJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(CONTROLS, escapedControl);
}

export type Fields = Readonly<Record<string, unknown>>;
