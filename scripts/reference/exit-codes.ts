/** Renders exit-codes.md from the exit code tables of both binaries. */
import * as ctl from "../../packages/ctl/src/exit-codes.ts";
import * as server from "../../packages/server/src/config/exit-codes.ts";
import { table } from "./markdown.ts";

export function exitCodesPage(): string[] {
  return [
    "# Exit codes",
    "## kvorumctl",
    codeTable(ctl.EXIT_CODE_DESCRIPTIONS),
    "Some cases use other codes:",
    [
      "- Commands that run a child process, such as `lock`, exit with the child's code, or 255 if a signal killed it, " +
        "or 1 if it could not start. A program that they have terminated is no success, even if it exits with 0. The only " +
        "exception is `lead` after SIGINT or SIGTERM. [Programs](cli-behavior.md#programs) has the details.",
      "- With `--exit-code`, 1 means that there are differences, and 2 or higher means an error.",
      "- If the reader of a pipe closes it, kvorumctl exits with 141, as a process killed by SIGPIPE does.",
      "- Ctrl-C at a password prompt exits with 255.",
    ].join("\n"),
    "## kvorum",
    codeTable(server.EXIT_CODE_DESCRIPTIONS),
    "On SIGTERM or SIGINT, kvorum shuts down gracefully and then re-raises the signal, so a shell reports 143 or " +
      "130. As PID 1, for example in a container, it exits with 0 instead.",
    "`kvorum dev --restore SOURCE --verify` exits with 0 only if the backup has passed, and otherwise with 1. After a " +
      "signal, a shell reports 128 plus the signal's number, also if the rehearsal ran as PID 1.",
  ];
}

function codeTable(descriptions: Readonly<Record<number, string>>): string {
  return table(["Code", "Meaning"], Object.entries(descriptions));
}
