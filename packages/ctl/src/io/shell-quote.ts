import { shellQuote } from "@kvorum/proto/text";

export { shellQuote };

/** Formats a kvorumctl command whose arguments may begin with a dash. */
export function formatCommand(name: string, args: readonly string[], flags = ""): string {
  const quoted = args.map(shellQuote);
  const hasDash = args.some((argument) => argument.startsWith("-"));
  const words = hasDash ? [flags, "--", ...quoted] : [...quoted, flags];
  return ["kvorumctl", name, ...words].filter((word) => word !== "").join(" ");
}
