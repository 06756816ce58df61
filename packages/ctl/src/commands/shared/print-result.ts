/** Tells what has been done: in etcdctl's words for every `--write-out`, and as data for `--output`. */
import type { CommandContext } from "../../command.ts";
import { formatDuration } from "../../go/duration.ts";

export function say(
  { flags, host, print }: Pick<CommandContext, "flags" | "host" | "print">,
  text: string,
  facts: Readonly<Record<string, unknown>>,
): Promise<void> {
  if (flags.string("output") !== "") {
    return print({ kind: "listing", lines: () => [text], json: () => facts });
  }
  host.out(`${text}\n`);
  return Promise.resolve();
}

/** Time since `start`, a process.hrtime.bigint(), as Go prints it. */
export function tookSince(start: bigint): string {
  return formatDuration(Number(process.hrtime.bigint() - start));
}
