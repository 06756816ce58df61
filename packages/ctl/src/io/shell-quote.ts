/** Characters that no shell interprets. */
const SHELL_SAFE = /^[\w@%+=:,./-]+$/;

/** Quotes an argument for a shell, for commands that users copy and paste. */
export function shellQuote(text: string): string {
  return SHELL_SAFE.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Formats a kvorumctl command whose arguments may begin with a dash. */
export function formatCommand(name: string, args: readonly string[], flags = ""): string {
  const quoted = args.map(shellQuote);
  const hasDash = args.some((argument) => argument.startsWith("-"));
  const words = hasDash ? [flags, "--", ...quoted] : [...quoted, flags];
  return ["kvorumctl", name, ...words].filter((word) => word !== "").join(" ");
}
