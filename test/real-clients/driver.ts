/**
 * A driver is a small program in test/clients that calls one client library. It is started as
 * `DRIVER URL PING_SECONDS [CA_FILE]`, and reads one command per line:
 *
 *     put KEY VALUE
 *     list PREFIX                      the result is one KV per key
 *     txn KEY VALUE [KEY VALUE ...]    puts the other pairs if the first matches; the result is true or false
 *     delete PREFIX
 *     watch PREFIX REVISION
 *     grant TTL                        the driver remembers the lease
 *     attach KEY VALUE                 a put with the lease
 *     renew                            the result is the TTL
 *     revoke
 *     lock KEY                         KEY starts with /locks/, because some libraries add that prefix
 *     unlock
 *
 * It answers each with `ok RESULT` or `error MESSAGE`. At any time, it prints `event PUT KV` or `event DELETE KV`, and
 * `lost MESSAGE` if the library reports that a watch has failed. A KV is `KEY,VALUE,VERSION,MOD_REVISION`.
 */
import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

const SILENCE_MS_MAX = 60_000;

export interface Program {
  readonly command: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

export class Driver {
  readonly #child: ChildProcess;
  readonly #responses: string[] = [];
  readonly #events: string[] = [];
  #failure: string | undefined;

  constructor({ command: [file = "", ...args], env }: Program, connection: readonly string[]) {
    this.#child = startCommand(file, [...args, ...connection], { env: minimalEnv(env) });
    let stderr = "";
    this.#child.stderr!.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
    this.#child.stdin!.on("error", () => undefined); // The exit is reported instead.
    this.#child.once("error", (error) => (this.#failure ??= error.message));
    this.#child.once(
      "close",
      () => (this.#failure ??= `the driver exited: ${stderr.slice(-2000)}`),
    );
    createInterface({ input: this.#child.stdout! }).on("line", (line) => {
      if (line.startsWith("event ")) this.#events.push(line.slice("event ".length));
      else if (line.startsWith("lost ")) this.#failure ??= `the watch was ${line}`;
      else this.#responses.push(line.trimEnd());
    });
  }

  /** Resolves to the response, which starts with `ok` or `error`. */
  async call(words: readonly string[]): Promise<string> {
    this.#child.stdin!.write(`${words.join(" ")}\n`);
    const [response = ""] = await this.#take(this.#responses, 1, `the response to ${words[0]}`);
    return response;
  }

  nextEvents(count: number): Promise<string[]> {
    return this.#take(this.#events, count, `${count} of the watch's events`);
  }

  stop(): void {
    this.#child.kill("SIGKILL");
  }

  async #take(lines: string[], count: number, description: string): Promise<string[]> {
    while (lines.length < count) {
      const before = lines.length;
      const hasGrown = (): boolean => {
        if (this.#failure !== undefined) throw new PermanentError(this.#failure);
        return lines.length > before;
      };
      await waitFor(hasGrown, description, { timeoutMs: SILENCE_MS_MAX, intervalMs: 20 });
    }
    return lines.splice(0, count);
  }
}
