/**
 * Sends 500 puts per second until `stop` is called, with 50 watchers that receive every put. The load is open-loop:
 * each put starts at its scheduled time, so a stall adds latency to every put that is due during it.
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { goTools } from "../test/harness/go-tools.ts";
import { startCommand } from "../test/harness/run-command.ts";
import { type LoadReport, parseReport } from "./load.ts";
import { asRealtime } from "./scheduling.ts";

export const STEADY_RATE = 500;
export const STEADY_WATCHERS = 50;
const CONNS = 10;

export interface SteadyReport extends LoadReport {
  /** Number of puts that returned an error. */
  readonly failed: number;
  /** Number of keys whose last acknowledged put was lost, plus watchers that missed events. */
  readonly lost: number;
  /** The latency of every put that received a response. */
  readonly latenciesMs: readonly number[];
}

export class SteadyPuts {
  readonly #child: ChildProcess;
  readonly #output: Promise<string>;
  readonly #errors: Promise<string>;
  readonly #closed: Promise<unknown[]>;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#output = text(child.stdout!);
    this.#errors = text(child.stderr!);
    this.#closed = once(child, "close");
  }

  static async start(endpoints: string): Promise<SteadyPuts> {
    const tools = await goTools("load");
    if (tools.skip !== false) throw new Error(tools.skip);
    const flags = [`--rate=${STEADY_RATE}`, `--watchers=${STEADY_WATCHERS}`, `--conns=${CONNS}`];
    const command = [tools.path.load, "steady", `--endpoints=${endpoints}`, ...flags];
    const [program = "", ...args] = asRealtime(command);
    return new SteadyPuts(startCommand(program, args));
  }

  async stop(): Promise<SteadyReport> {
    this.#child.stdin?.end();
    const [code] = await this.#closed;
    const output = await this.#output;
    if (code !== 0) throw new Error(`load steady failed:\n${output}${await this.#errors}`);
    const count = (label: string): number =>
      Number(new RegExp(`${label}: (\\d+)`).exec(output)?.[1]);
    const lost = count("Lost") + count("Missed");
    return {
      ...parseReport(output),
      failed: count("Failed"),
      lost,
      latenciesMs: parseLatencies(output),
    };
  }
}

function parseLatencies(report: string): number[] {
  const [, micros = ""] = /Microseconds:((?: \d+)+)/.exec(report) ?? [];
  return micros
    .trim()
    .split(" ")
    .map((item) => Number(item) / 1000);
}
