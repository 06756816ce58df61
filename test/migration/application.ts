/** Runs `clients/go/cmd/application`, which writes, watches and holds a lock, as a user without the root role. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { goTools } from "../harness/go-tools.ts";
import { startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import type { Deployment } from "../soak/deployment.ts";

export class Application {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #errors: Promise<string>;
  readonly #closed: Promise<unknown[]>;
  #stallMs = 0;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
    this.#errors = text(child.stderr!);
    this.#closed = once(child, "close");
  }

  static async start({ endpoints, caFile, appFiles }: Deployment): Promise<Application> {
    const tools = await goTools("application");
    if (tools.skip !== false) throw new Error(tools.skip);
    const flags = [
      `--endpoints=${endpoints.join()}`,
      `--cacert=${caFile}`,
      `--cert=${appFiles.certFile}`,
      `--key=${appFiles.keyFile}`,
    ];
    const application = new Application(startCommand(tools.path.application, flags));
    await application.#readLine();
    return application;
  }

  /** Resolves to the longest time without an acknowledged write since the last call. */
  async takeStallMs(): Promise<number> {
    await this.#countWrites();
    const stallMs = this.#stallMs;
    this.#stallMs = 0;
    return stallMs;
  }

  async waitForWrites(count = 10): Promise<void> {
    const target = (await this.#countWrites()) + count;
    await waitFor(async () => (await this.#countWrites()) >= target, "the application's writes");
  }

  /** Fails if a write was lost, the watch had a gap, or the lock was lost. */
  async verify(): Promise<void> {
    this.#child.stdin!.end();
    assert.equal((await this.#closed)[0], 0, await this.#errors);
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  async #countWrites(): Promise<number> {
    this.#child.stdin!.write("\n");
    const { writes, stallMs } = JSON.parse(await this.#readLine());
    this.#stallMs = Math.max(this.#stallMs, stallMs);
    return writes;
  }

  async #readLine(): Promise<string> {
    const { done, value } = await this.#lines.next();
    if (done === true) throw new Error(`the application has exited: ${await this.#errors}`);
    return value;
  }
}
