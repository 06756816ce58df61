/** Runs `kvorum dev --restore` with a TMPDIR of its own. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import type { TestContext } from "node:test";
import { makeTempDir } from "./cleanup.ts";
import { minimalEnv, runCommand, type RunResult, startCommand } from "./run-command.ts";
import { launcher } from "./server-kind.ts";
import { PermanentError, waitFor } from "./wait-for.ts";

export interface ServedCopy {
  readonly child: ChildProcess;
  readonly endpoint: string;
  /** Runs a command in a shell into which the banner's lines were pasted. */
  readonly shell: (command: readonly string[], env?: NodeJS.ProcessEnv) => Promise<RunResult>;
  readonly ctl: (...args: string[]) => Promise<RunResult>;
}

/** Resolves to the exit status or the signal. */
export async function waitForExit(child: ChildProcess): Promise<number | string | null> {
  if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
  return child.exitCode ?? child.signalCode;
}

export class RehearsalHost {
  readonly tmp: string;
  readonly #options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv };

  constructor(cwd: string, env: NodeJS.ProcessEnv = {}) {
    this.tmp = env["TMPDIR"] ?? makeTempDir("rehearsals");
    this.#options = { cwd, env: minimalEnv({ ...env, TMPDIR: this.tmp }) };
  }

  directories(): string[] {
    return readdirSync(this.tmp).filter((name) => name.startsWith("kvorum-rehearsal-"));
  }

  verify(args: readonly string[], input: Uint8Array = new Uint8Array()): Promise<RunResult> {
    const [program = "", ...rest] = [
      ...launcher("kvorum"),
      "dev",
      "--verify",
      "--restore",
      ...args,
    ];
    return runCommand(program, rest, { ...this.#options, input, timeoutMs: 120_000 });
  }

  /** Resolves to the JSON report of a verification that must pass. */
  async report(...args: string[]): Promise<Record<string, unknown>> {
    const { code, stdout, stderr } = await this.verify([...args, "-w", "json"]);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout) as Record<string, unknown>;
  }

  /** Asserts that a verification fails with one line, and leaves nothing behind. */
  async refuses(args: readonly string[], error: RegExp): Promise<void> {
    const { code, stdout, stderr } = await this.verify(args);
    assert.deepEqual([code, stdout, this.directories()], [1, "", []], stdout + stderr);
    assert.match(stderr, /^Error: .*\n$/);
    assert.match(stderr, error);
  }

  spawn(t: TestContext, ...args: string[]): ChildProcess {
    const [program = "", ...rest] = [...launcher("kvorum"), "dev", "--restore", ...args];
    const child = startCommand(program, rest, this.#options);
    t.after(async () => {
      child.kill();
      await waitForExit(child);
    });
    return child;
  }

  async serve(t: TestContext, ...args: string[]): Promise<ServedCopy> {
    const child = this.spawn(t, ...args);
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on("data", (chunk: Buffer) => (output += String(chunk)));
    }
    const isReady = (): boolean => {
      if (child.exitCode !== null) throw new PermanentError(output);
      return output.includes("Ctrl-C");
    };
    await waitFor(isReady, "the rehearsal's banner", { timeoutMs: 120_000 });
    const script = [...output.match(/^(unset|export) .*/gm)!, 'exec "$@"'].join("\n");
    const shell: ServedCopy["shell"] = (command, env) =>
      runCommand("sh", ["-c", script, "sh", ...command], {
        ...this.#options,
        env: { ...this.#options.env, ...env },
      });
    const ctl: ServedCopy["ctl"] = (...words) => shell([...launcher("kvorumctl"), ...words]);
    return { child, endpoint: /ENDPOINTS=(.*)/.exec(output)![1]!, shell, ctl };
  }
}
