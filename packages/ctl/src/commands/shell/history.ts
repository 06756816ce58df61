/** The lines that the arrow keys recall. Credentials are never kept, and values only until the shell exits. */
import { appendFileSync, mkdirSync, readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { hasPrivateKey } from "@kvorum/proto/text";
import { allFlags, type CommandSpec, isRunnable, leafCommand } from "../../grammar/command-spec.ts";
import { countExtraArguments } from "../../grammar/extra-arguments.ts";
import { findCommand } from "../../grammar/find-command.ts";
import { scanArguments } from "../../grammar/scan-arguments.ts";
import { AtomicFile } from "../../io/atomic-file.ts";
import { getStateHome } from "../../io/state-home.ts";

export const HISTORY_LINES = 1000;

/** A flag that takes a password or a token, a join token, or a URL with a password. */
const CREDENTIAL = /^--?[\w-]*(?:password|user|token)(?:=|$)|kvorum1_|:\/\/[^/]*:.*@/i;
/** The usage lines of the commands whose later arguments are the user's data or a program's. */
const TAKES_DATA = /value|proposal|arg1|args/;

export function classifyLine(
  root: CommandSpec,
  words: readonly string[],
): "secret" | "private" | "public" {
  if (words.some((word) => CREDENTIAL.test(word) || hasPrivateKey(word))) return "secret";
  const { path, args } = findCommand(root, words);
  const command = leafCommand(path);
  const scanned = scanArguments(allFlags(path), args);
  const isValid =
    isRunnable(command) &&
    scanned.error === undefined &&
    countExtraArguments(command, scanned) === 0;
  const isUserCommand = path[1]?.name === "user";
  if (isUserCommand && (!isValid || scanned.args.some((word) => word.includes(":")))) {
    return "secret";
  }
  // An invalid line may be a password that was pasted by mistake.
  return !isValid || (TAKES_DATA.test(command.use) && scanned.args.length > 1)
    ? "private"
    : "public";
}

export class History {
  /** The newest comes first. */
  readonly lines: string[] = [];
  readonly #root: CommandSpec;
  readonly #path: string | undefined;

  constructor(root: CommandSpec, env: NodeJS.ProcessEnv) {
    const directory = getStateHome(env);
    this.#root = root;
    this.#path = directory ? join(directory, "kvorumctl/history") : undefined;
    this.#withFile((path) => {
      const all = readFileSync(path, "utf8").split("\n").slice(0, -1);
      const kept = all.slice(-HISTORY_LINES);
      this.lines.push(...kept.toReversed());
      if (all.length <= 2 * HISTORY_LINES) return;
      const text = `${kept.join("\n")}\n`;
      AtomicFile.writeSync({ path: realpathSync(path), text, mode: 0o600, isShared: true });
    });
  }

  add(line: string, words: readonly string[]): void {
    if (words.length === 0 || line.startsWith(" ") || line === this.lines[0]) return;
    const kind = classifyLine(this.#root, words);
    if (kind === "secret") return;
    this.lines.unshift(line);
    if (this.lines.length > HISTORY_LINES) this.lines.pop();
    if (kind === "private") return;
    this.#withFile((path) => {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      appendFileSync(path, `${line}\n`, { mode: 0o600 });
    });
  }

  #withFile(work: (path: string) => void): void {
    try {
      if (this.#path !== undefined) work(this.#path);
    } catch {
      // The shell works without a history file.
    }
  }
}
