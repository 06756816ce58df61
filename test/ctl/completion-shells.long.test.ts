/** Tests completion in the other shells, if they are installed. */
import { testPowerShell, testShell } from "./completion-shells.ts";

// By default, Tab in zsh expands the word before invoking completion, for any command.
testShell("zsh", ["-f"], "autoload -U compinit; compinit -u -D; bindkey '^I' complete-word; ");
testShell("fish", ["--no-config"]);
testPowerShell();
