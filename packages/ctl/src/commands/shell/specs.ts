import type { CommandDeclaration } from "../../grammar/command-spec.ts";

export const shell: CommandDeclaration = {
  use: "shell [file]",
  short: "Run many commands over one connection",
  long: `Run many commands over one connection and one login. Global flags apply to all of them.

On a terminal, it has a prompt, completion and history. Ctrl-C ends the running command, and Ctrl-D or
"exit" ends the shell.

From a file or a pipe, it reads one command per line, and stops at the first that fails, with that
command's exit status. Quotes and backslashes work as in sh, but only a ~ that starts a file name is
expanded. The three blocks of a txn follow it, each ended by an empty line.`,
  example: `  kvorumctl shell
  printf 'put /app/a 1\\nget /app/a\\n' | kvorumctl shell`,
  group: "Utility commands",
  extension: true,
  argumentRule: (args) =>
    args.length > 1 ? "shell takes at most one file; pipe commands into it instead" : undefined,
  load: async () => (await import("./shell.ts")).shell,
};
