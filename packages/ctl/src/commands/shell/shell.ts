import type { Command, CommandContext } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { reserveStdin } from "../../io/inherited-input.ts";
import { takeTrappedSignal } from "../../io/signals.ts";
import { checkOperators } from "./check-operators.ts";
import { CommandStdin } from "./command-stdin.ts";
import { Script } from "./line-source.ts";
import { isExit, ShellState } from "./shell-state.ts";

async function runScript(
  { io, path }: CommandContext,
  state: ShellState,
  file: string | undefined,
): Promise<void> {
  const source = new Script(io, file);
  const stdin = new CommandStdin(io, { holdsScript: file === undefined });
  if (file === undefined) reserveStdin();
  for (let line = await source.next(); line !== undefined; line = await source.next()) {
    const place = `line ${source.lineNumber} of ${source.name}`;
    let status: number = ExitCode.success;
    try {
      const words = state.parse(line);
      if (isExit(words)) return;
      checkOperators(path[0], line, words);
      if (words.length > 0) status = await state.run(words, { source, openStdin: stdin.open });
    } catch (error) {
      if (!(error instanceof CtlError)) throw error;
      io.err(`Error: ${error.message}\n`);
      status = error.exitCode;
    } finally {
      stdin.close();
    }
    // A command such as `lock` ends successfully on a signal, which is meant for the whole script.
    if (takeTrappedSignal() !== undefined) status ||= ExitCode.interrupted;
    if (status !== ExitCode.success) {
      throw new CtlError(status, `stopped at ${place}, with exit status ${status}`);
    }
  }
}

export const shell: Command = async (context) => {
  const { args, io } = context;
  const file = args[0] === "-" ? undefined : args[0];
  const state = new ShellState(context);
  using _connections = state.cache;
  if (file !== undefined || !io.stdinIsTerminal) await runScript(context, state, file);
  else await (await import("./interactive-shell.ts")).runInteractive(context, state);
};
