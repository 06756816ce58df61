/** The shell on a terminal, where a failure or Ctrl-C ends only the current command. */
import type { CompleterResult } from "node:readline";
import type { Readable } from "node:stream";
import type { CommandContext } from "../../command.ts";
import { complete } from "../../completion/complete.ts";
import { bashReply, splitLine } from "../../completion/shell-line.ts";
import { CtlError, SilentExit } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { escapeCell } from "../../io/escape.ts";
import type { Io } from "../../io/io.ts";
import { cancelPausesOn } from "../../io/pause.ts";
import { isTrappingSignals, takeTrappedSignal } from "../../io/signals.ts";
import { pluralize } from "../../printers/format-key.ts";
import { openSession } from "../../session/session.ts";
import { checkOperators } from "./check-operators.ts";
import { CommandStdin } from "./command-stdin.ts";
import { History } from "./history.ts";
import { Prompt } from "./prompt.ts";
import { isExit, type ShellState } from "./shell-state.ts";

const STILL_RUNNING_MS = 2500;
const SIGINT_STATUS = 130;

async function completeLine(
  { path, io }: CommandContext,
  { inherit, cache }: ShellState,
  text: string,
): Promise<CompleterResult> {
  const line = splitLine(text);
  const words = line.words.slice(line.words.length > 1 && line.words[0] === path[0].name ? 1 : 0);
  const found = await complete(path[0], words, io, (command, flags, quietIo) =>
    openSession(command, inherit(command, flags), quietIo, { cache }),
  ).catch(() => []);
  const isFinal = found.length === 1 && !/[/=]$/.test(found[0]!);
  const replies = found.map(
    (word) => bashReply(word, line) + (isFinal ? `${line.quote.slice(-1)} ` : ""),
  );
  return [replies, bashReply(words.at(-1) ?? "", line)];
}

/**
 * Cancels the running command on SIGINT, unless the command handles that itself. Work on local files cannot be canceled,
 * and must not continue behind the prompt, so the shell waits for it.
 */
class Interrupter {
  readonly #io: Io;
  #running: AbortController | undefined;
  #timer: NodeJS.Timeout | undefined;
  #exitsOnSignal = false;

  constructor(io: Io) {
    this.#io = io;
  }

  readonly onSignal = (): void => {
    if (this.#exitsOnSignal) process.exit(SIGINT_STATUS);
    if (this.#running === undefined || this.#running.signal.aborted) return;
    this.#io.err("\n");
    if (isTrappingSignals()) return;
    this.#running.abort();
    this.#timer = setTimeout(() => {
      this.#exitsOnSignal = true;
      this.#io.err("The command is still running. Ctrl-C again ends it and the shell.\n");
    }, STILL_RUNNING_MS);
  };

  async run(work: (signal: AbortSignal) => Promise<number>): Promise<number> {
    this.#running = new AbortController();
    cancelPausesOn(this.#running.signal);
    try {
      return await work(this.#running.signal);
    } finally {
      clearTimeout(this.#timer);
      cancelPausesOn(undefined);
      this.#running = undefined;
      this.#exitsOnSignal = false;
    }
  }
}

export async function runInteractive(context: CommandContext, state: ShellState): Promise<void> {
  const { path, io } = context;
  const history = new History(path[0], io.env);
  const stdin = new CommandStdin(io);
  const interrupter = new Interrupter(io);
  const source = new Prompt({
    label: () => escapeCell(state.target),
    history: history.lines,
    complete: (line) => completeLine(context, state, line),
  });
  const skipPasted = (): void => {
    const count = source.discard();
    if (count > 0) io.err(`Skipped ${pluralize(count, "pasted line")}.\n`);
  };
  // The following lines may be the answers to the command's prompts, and must not run as commands.
  const openStdin = (): Readable => {
    skipPasted();
    return stdin.open();
  };
  // The handler stays until the process exits, because a command may raise its signal again after it has cleaned up.
  process.on("SIGINT", interrupter.onSignal);
  io.err('Type "help" for the commands, and "exit" or Ctrl-D to leave.\n');
  let status: number = ExitCode.success;
  for (let line = await source.next(); line !== undefined; line = await source.next()) {
    let wasCanceled = false;
    try {
      const words = state.parse(line);
      if (isExit(words)) break;
      if (words.length === 0) continue;
      checkOperators(path[0], line, words);
      history.add(line, words);
      status = await interrupter.run((signal) => {
        signal.addEventListener("abort", () => {
          wasCanceled = true;
          stdin.close();
        });
        return state.run(words, { source, openStdin, signal });
      });
    } catch (error) {
      if (!(error instanceof CtlError)) throw error;
      io.err(`Error: ${error.message}\n`);
      status = error.exitCode;
    } finally {
      stdin.close();
    }
    const trapped = takeTrappedSignal();
    if (trapped !== undefined && trapped !== "SIGINT") throw new SilentExit(ExitCode.interrupted);
    if (wasCanceled) io.err("Interrupted.\n");
    if (status !== ExitCode.success || trapped || wasCanceled) skipPasted();
    if (wasCanceled) status = ExitCode.success;
  }
  // As in sh, the status is the last command's, so that a script that is fed through a terminal can fail.
  if (status !== ExitCode.success) throw new SilentExit(status);
}
