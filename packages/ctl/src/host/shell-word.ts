/** Characters that no shell interprets. */
const HARMLESS = /^[\w@%+=:,./-]+$/;

/** Quotes an argument for a shell, for commands that users copy and paste. */
export function shellWord(text: string): string {
  return HARMLESS.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
