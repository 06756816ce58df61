/** Characters that no shell interprets. */
const SHELL_SAFE = /^[\w@%+=:,./-]+$/;

/** Quotes an argument for a shell, for commands that users copy and paste. */
export function shellQuote(text: string): string {
  return SHELL_SAFE.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}
