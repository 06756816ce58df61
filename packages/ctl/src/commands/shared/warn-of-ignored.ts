import type { CommandContext } from "../../command.ts";

export type Warn = (text: string) => void;

/** Returns a function that warns of input that is ignored as in etcdctl. Under etcdctl's name it prints nothing. */
export function warnOfIgnored({ io, path }: Pick<CommandContext, "io" | "path">): Warn {
  return (text) => {
    if (path[0].isDropIn !== true) io.err(`Warning: ${text}\n`);
  };
}
