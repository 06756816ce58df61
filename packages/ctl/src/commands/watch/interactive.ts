/** `watch -i`: reads "watch …" and "progress" commands from stdin. The watches run concurrently. */
import type { Watcher } from "@kvorum/client";
import type { CommandContext } from "../../command.ts";
import { badArguments, invalidInput } from "../../ctl-error.ts";
import { scanArguments, toFlagValues } from "../../grammar/scan-arguments.ts";
import { argify } from "../../input/argify.ts";
import { sharedLines } from "../../io/shared-lines.ts";
import { warnOfIgnored } from "../shared/arguments.ts";
import { buildWatchOptions, type WatchTarget, parseGlob, parseWatchTarget } from "./arguments.ts";
import { filterEvents } from "./filter-events.ts";
import type { KeyGlob } from "../../input/key-glob.ts";
import { follow } from "./follow.ts";
import { leafCommand } from "../../grammar/command-spec.ts";

class InteractiveWatch {
  readonly #context: CommandContext;
  readonly #envKeys: readonly string[];
  readonly #watchers = new Set<Watcher>();
  readonly #fail: (error: unknown) => void;
  /** Rejects when a watch fails with an error that terminates the command. */
  readonly failed: Promise<never>;

  constructor(context: CommandContext, envKeys: readonly string[]) {
    this.#context = context;
    this.#envKeys = envKeys;
    const { promise, reject } = Promise.withResolvers<never>();
    promise.catch(() => undefined); // Prevents an unhandled rejection while nothing awaits the promise.
    this.failed = promise;
    this.#fail = reject;
  }

  async line(line: string): Promise<void> {
    const words = argify(line, warnOfIgnored(this.#context));
    switch (words[0]) {
      case undefined:
        return this.#printError(`Invalid command: ${line} (watch and progress supported)`);
      case "watch":
        return this.#watch(words.slice(1), line);
      case "progress":
        if (words.length > 1) warnOfIgnored(this.#context)("the arguments of progress are ignored");
        for (const watcher of this.#watchers) watcher.requestProgress();
        return undefined;
      default:
        return this.#printError(`Invalid command ${line} (only support watch)`);
    }
  }

  /** Cancels the watches without printing anything. */
  [Symbol.dispose](): void {
    for (const watcher of this.#watchers) watcher.cancel();
  }

  #printError(text: string): void {
    this.#context.io.err(`${text}\n`);
  }

  async #watch(words: readonly string[], line: string): Promise<void> {
    if (words.length === 0 && this.#envKeys.length === 0) {
      this.#printError(`Invalid command ${line} (command type or key is not provided)`);
      return;
    }
    const flagSpecs = (leafCommand(this.#context.path).flags ?? []).filter(
      ({ name, extension }) => name === "glob" || extension !== true,
    );
    const scanned = scanArguments(flagSpecs, words);
    if (scanned.error !== undefined) throw badArguments(scanned.error);
    const flags = toFlagValues(flagSpecs, scanned);
    const glob = await parseGlob(flags);
    const target = parseWatchTarget(scanned.args, scanned.dashIndex, this.#envKeys, glob);
    const { client } = await this.#context.session();
    let watcher: Watcher;
    try {
      watcher = client.watch(buildWatchOptions(target.keys, flags, glob));
    } catch (error) {
      this.#printError(`Invalid command ${line} (${(error as Error).message})`);
      return;
    }
    this.#follow(watcher, target, glob);
  }

  #follow(watcher: Watcher, target: WatchTarget, glob: KeyGlob | undefined): void {
    this.#watchers.add(watcher);
    follow(this.#context, glob ? filterEvents(watcher, glob) : watcher, target)
      .finally(() => this.#watchers.delete(watcher))
      .catch(this.#fail);
  }
}

/** Never resolves: even EOF on stdin is an error. */
export async function watchInteractive(
  context: CommandContext,
  envKeys: readonly string[],
): Promise<never> {
  await context.session();
  using interactive = new InteractiveWatch(context, envKeys);
  const lines = sharedLines(context.io);
  for (;;) {
    const line = await Promise.race([lines.next(), interactive.failed]);
    if (line === undefined) {
      throw invalidInput("error reading watch request line: EOF");
    }
    await interactive.line(line);
  }
}
