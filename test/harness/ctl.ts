/** Runs a CLI: etcdctl, or kvorumctl, which must behave the same. */
import assert from "node:assert/strict";
import { goTools } from "./go-tools.ts";
import { minimalEnv, runCommand, type RunOptions, type RunResult } from "./run-command.ts";
import { launcher } from "./server-kind.ts";

export type CtlName = "etcdctl" | "kvorumctl";

/**
 * Matches the lines in which kvorumctl explains a failed connection or a refused member change before the final
 * error line. etcdctl prints some of this information in its client library's log lines. It also matches the hint after
 * that line.
 */
export const CAUSE_LINES =
  /^Error: (?:cannot (?:add|remove|promote|update|transfer leadership to) |\S+: (?:connection refused|no such|DNS server did not respond|no response|no member has|not a gRPC server|not of the form|the server (?:requires|does not use) TLS))[^\n]*\n(?=.)|^Hint: [^\n]*\n/gm;

export class Ctl {
  readonly name: CtlName;
  readonly command: readonly string[];
  readonly endpoints: string;

  constructor(name: CtlName, command: readonly string[], endpoints: string) {
    this.name = name;
    this.command = command;
    this.endpoints = endpoints;
  }

  withEndpoints(endpoints: string): Ctl {
    return new Ctl(this.name, this.command, endpoints);
  }

  /** Runs a command to completion, regardless of its exit code. */
  run(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
    const [program = "", ...baseArgs] = this.command;
    return runCommand(program, [...baseArgs, `--endpoints=${this.endpoints}`, ...args], {
      ...options,
      env: minimalEnv(options.env),
    });
  }

  /** Runs a command that must succeed. Resolves to its stdout. */
  async out(...args: string[]): Promise<string> {
    const result = await this.run(args);
    assert.equal(
      result.code,
      0,
      `${this.name} ${args.join(" ")}: exit ${result.code}\n${result.stdout}${result.stderr}`,
    );
    return result.stdout;
  }

  /** Runs a command that must succeed. Resolves to its parsed JSON output. */
  async json<T>(...args: string[]): Promise<T> {
    return JSON.parse(await this.out(...args, "-w", "json")) as T;
  }
}

export function kvorumctl(endpoints: string): Ctl {
  return new Ctl("kvorumctl", launcher("kvorumctl"), endpoints);
}

/** Returns the named CLI, or a skip reason if it is unavailable. */
export async function openCtl(
  name: CtlName,
  endpoints: string,
): Promise<{ skip: false; ctl: Ctl } | { skip: string }> {
  if (name === "kvorumctl") return { skip: false, ctl: kvorumctl(endpoints) };
  const tools = await goTools("etcdctl");
  if (tools.skip !== false) return { skip: tools.skip };
  return { skip: false, ctl: new Ctl(name, [tools.path.etcdctl], endpoints) };
}
