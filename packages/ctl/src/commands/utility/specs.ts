import { quote } from "@kvorum/proto/go";
import type { CommandDeclaration } from "../../grammar/command-spec.ts";

const group = "Utility commands";
const SHELLS = ["bash", "zsh", "fish", "powershell"];

export const version: CommandDeclaration = {
  use: "version",
  short: "Show the kvorumctl and API versions",
  group,
  load: async () => (await import("./version.ts")).version,
};

export const completion: CommandDeclaration = {
  use: "completion [bash|zsh|fish|powershell]",
  short: "Print a shell completion script",
  long: `Print a shell completion script.

To enable completion in every new shell, add the matching line to the shell's startup file:

  bash (~/.bashrc):                   source <(kvorumctl completion bash)
  zsh (~/.zshrc, after compinit):     source <(kvorumctl completion zsh)
  fish (~/.config/fish/config.fish):  kvorumctl completion fish | source
  PowerShell ($PROFILE):              kvorumctl completion powershell | Out-String | Invoke-Expression

Alternatively, save the script in the shell's completion directory, such as /etc/bash_completion.d/kvorumctl,
_kvorumctl in a directory of zsh's $fpath, or ~/.config/fish/completions/kvorumctl.fish.`,
  group,
  plainUseLine: true,
  argumentRule: (args, commandPath) => {
    if (args.length !== 1) return `accepts 1 arg(s), received ${args.length}`;
    const [shell = ""] = args;
    if (SHELLS.includes(shell)) return undefined;
    return `invalid argument ${quote(shell)} for ${quote(commandPath)}`;
  },
  load: async () => (await import("./completion.ts")).completion,
};

export const options: CommandDeclaration = {
  use: "options",
  short: "List the flags that every command accepts",
  group,
  load: async () => (await import("./help.ts")).options,
};

export const help: CommandDeclaration = {
  use: "help [command]",
  short: "Show the usage, flags and examples of a command",
  group,
  // The name of a subcommand has several words.
  argumentRule: () => undefined,
  load: async () => (await import("./help.ts")).help,
};
