/** Prints a command's result: etcdctl's text for any `--write-out`, or structured data for `--output`. */
import { formatDuration } from "@kvorum/proto/go";
import type { CommandContext } from "../../command.ts";
import { textListing } from "../../report.ts";

export function printResult(
  { flags, io, print }: Pick<CommandContext, "flags" | "io" | "print">,
  text: string,
  fields: Readonly<Record<string, unknown>>,
): Promise<void> {
  if (flags.string("output") !== "") return print(textListing([text], fields));
  io.out(`${text}\n`);
  return Promise.resolve();
}

/** Formats the time elapsed since `start`, a process.hrtime.bigint() value, as a Go duration. */
export function elapsedSince(start: bigint): string {
  return formatDuration(Number(process.hrtime.bigint() - start));
}
