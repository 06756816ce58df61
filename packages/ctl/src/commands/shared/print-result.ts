/** Tells what has been done: in etcdctl's words for every `--write-out`, and as data for `--output`. */
import type { CommandContext } from "../../command.ts";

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
