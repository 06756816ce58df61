import assert from "node:assert/strict";
import { join } from "node:path";
import { runInProcess } from "../golden/programs.ts";
import { makeTempDir } from "../harness/cleanup.ts";

type Env = Readonly<Record<string, string>>;

export interface Result {
  readonly code: number | string;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs kvorumctl in this process, with its own contexts file. */
export class ContextRunner {
  readonly file: string = join(makeTempDir("contexts"), "contexts.json");

  async run(line: string, extraEnv: Env = {}, input = ""): Promise<Result> {
    const env = { KVORUMCTL_CONTEXTS: this.file, ...extraEnv };
    const { exit, stdout, stderr } = await runInProcess({ args: line.split(" "), env }, input);
    return { code: exit, stdout: stdout.toString(), stderr: stderr.toString() };
  }

  async out(line: string, extraEnv?: Env): Promise<string> {
    const { code, stdout, stderr } = await this.run(line, extraEnv);
    assert.deepEqual([code, stderr], [0, ""], line);
    return stdout;
  }

  async assertRejects(line: string, reason: RegExp, extraEnv?: Env): Promise<void> {
    const { code, stdout, stderr } = await this.run(line, extraEnv);
    assert.notEqual(code, 0, line);
    assert.match(stderr, reason, `${line}: ${stdout}${stderr}`);
  }

  /** Adds the read-only context prod and makes it current. */
  async useProd(flags: string): Promise<void> {
    await this.use("prod", `--read-only ${flags}`);
  }

  /** Adds a context and makes it current. */
  async use(name: string, flags: string): Promise<void> {
    await this.out(`context add ${name} ${flags}`);
    await this.out(`context use ${name}`);
  }
}

export const READ_ONLY: RegExp = /context prod is read-only.*--allow-changes/;
