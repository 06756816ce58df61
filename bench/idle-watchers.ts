/** Idle watchers, each on a distinct key. The keys are the first keys that `benchmark put` writes. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { goTools } from "../test/harness/go-tools.ts";
import { startCommand } from "../test/harness/run-command.ts";

export class IdleWatchers {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown[]>;
  #stderr = "";

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = once(child, "close");
    child.stderr?.on("data", (chunk: Buffer) => (this.#stderr += String(chunk)));
  }

  /** Resolves when all watchers exist. They are spread over `streams` streams, each with its own connection. */
  static async create(endpoints: string, watchers: number, streams: number): Promise<IdleWatchers> {
    const tools = await goTools("load");
    if (tools.skip !== false) throw new Error(tools.skip);
    const flags = [`--watchers=${watchers}`, `--conns=${streams}`];
    const child = startCommand(tools.path.load, ["hold", `--endpoints=${endpoints}`, ...flags]);
    const idle = new IdleWatchers(child);
    await Promise.race([once(child.stdout!, "data"), idle.#closed]);
    if (child.exitCode !== null) throw new Error(`load hold failed:\n${idle.#stderr}`);
    return idle;
  }

  async close(): Promise<void> {
    this.#child.stdin?.end();
    await this.#closed;
  }
}
