/** Relays that emulate slow links, in a process of their own, so that the benchmark's event loop adds no delay. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { LinkShape } from "../test/harness/link-relay.ts";
import { startCommand } from "../test/harness/run-command.ts";

export class Links {
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown[]>;
  readonly #relayPorts = new Map<number, number>();

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#closed = once(child, "close");
    child.stderr!.pipe(process.stderr, { end: false });
  }

  /** Starts a relay for each of these local ports. */
  static async start(ports: readonly number[], shape: LinkShape): Promise<Links> {
    const script = join(import.meta.dirname, "links-main.ts");
    const args = [script, JSON.stringify({ ports, shape })];
    const links = new Links(startCommand(process.execPath, args));
    for await (const line of createInterface({ input: links.#child.stdout! })) {
      for (const [i, port] of (JSON.parse(line) as number[]).entries()) {
        links.#relayPorts.set(ports[i]!, port);
      }
      return links;
    }
    throw new Error("the relays did not start");
  }

  /** Returns the `host:port` that leads to `port` over the link. */
  endpointOf(port: number): string {
    return `127.0.0.1:${this.#relayPorts.get(port)}`;
  }

  async close(): Promise<void> {
    this.#child.stdin!.end();
    await this.#closed;
  }
}
