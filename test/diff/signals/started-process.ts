/** Starts a program in one of the table's ways, and observes it from outside. */
import type { ChildProcess } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { startCommand } from "../../harness/run-command.ts";
import { PROGRAMS_DIR } from "../../harness/server-kind.ts";
import { waitFor } from "../../harness/wait-for.ts";
import type { Way } from "./table.ts";

export const WAIT = { timeoutMs: 60_000 };
const LAUNCHER = join(import.meta.dirname, "../../../deploy/packages/launcher.sh");

/** Returns a directory with the archive's shell launchers, which run the programs under test. */
export function installLaunchers(): string {
  const root = makeTempDir("launchers");
  for (const dir of ["bin", "lib/bin"]) mkdirSync(join(root, dir), { recursive: true });
  symlinkSync(process.execPath, join(root, "lib/bin/node"));
  for (const name of ["kvorum", "kvorumctl"]) {
    symlinkSync(join(PROGRAMS_DIR, name), join(root, "lib/bin", name));
    const text = readFileSync(LAUNCHER, "utf8").replace("@SCRIPT@", name);
    writeFileSync(join(root, "bin", name), text, { mode: 0o755 });
  }
  return join(root, "bin");
}

/** In a PID namespace, `$$` would not be the ID that the test sees. */
const RECORD_PID = 'read -r pid rest </proc/self/stat; echo $pid >pid; exec "$@"';

export class StartedProcess {
  readonly dir: string = makeTempDir("signals");
  readonly #shell: ChildProcess;

  constructor(way: Way, command: readonly string[]) {
    const script = `ulimit -c 0; trap : HUP; exec >output 2>&1; ${way.script}; echo $? >status`;
    const wrapper = [
      "bash",
      "--norc",
      "-c",
      script,
      "bash",
      "sh",
      "-c",
      RECORD_PID,
      "sh",
      ...command,
    ];
    // The kernel sends SIGHUP to the foreground job once the session leader has exited.
    this.#shell = startCommand("sh", ["-c", '"$@"; exit', "sh", ...wrapper], {
      cwd: this.dir,
      pty: way.terminal !== undefined,
    });
    // A Go program prints every goroutine's stack before it exits, and would block on a terminal that nobody reads.
    this.#shell.stdout!.resume();
  }

  read(name: string): string {
    const path = join(this.dir, name);
    return existsSync(path) ? readFileSync(path, "utf8") : "";
  }

  get pid(): number {
    const pid = Number(this.read("pid"));
    if (!(pid > 0)) throw new Error("the program has not started");
    return pid;
  }

  readProc(name: string): string {
    return readFileSync(`/proc/${this.pid}/${name}`, "utf8");
  }

  async closeTerminal(): Promise<void> {
    this.#shell.kill("SIGKILL");
    const hasTerminal = (): boolean => this.readProc("stat").split(") ")[1]!.split(" ")[4] !== "0";
    await waitFor(() => this.read("status") !== "" || !hasTerminal(), "the hangup", WAIT);
  }

  async status(): Promise<number> {
    return Number(await waitFor(() => this.read("status"), "the program to end", WAIT));
  }

  async dispose(): Promise<void> {
    if (this.read("status") === "" && existsSync(`/proc/${this.pid}`)) {
      process.kill(this.pid, "SIGKILL");
    }
    await this.status();
    this.#shell.kill("SIGKILL");
  }
}
