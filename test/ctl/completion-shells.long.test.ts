/** Completion in the other shells, where they are installed. */
import { testPowerShell, testShell } from "./completion-shells.ts";

// By default, Tab in zsh expands the word before any completion is asked, whatever the command.
testShell("zsh", ["-f"], "autoload -U compinit; compinit -u -D; bindkey '^I' complete-word; ");
testShell("fish", ["--no-config"]);
testPowerShell();
