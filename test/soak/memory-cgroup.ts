/** A child of this process's memory cgroup. Requires cgroup v1, and permission to create the child. */
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export class MemoryCgroup {
  readonly #directory: string;

  /** Throws if the host has no such cgroups, or refuses. */
  constructor(limitBytes: number) {
    const own = /^\d+:memory:(.*)$/m.exec(readFileSync("/proc/self/cgroup", "utf8"))?.[1];
    if (own === undefined) throw new Error("the host has no cgroup v1 memory controller");
    this.#directory = join("/sys/fs/cgroup/memory", own, `kvorum-${process.pid}`);
    mkdirSync(this.#directory);
    try {
      writeFileSync(join(this.#directory, "memory.limit_in_bytes"), String(limitBytes));
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** Returns a command that enters the cgroup first, because a member reads its limit at startup. */
  wrap(command: readonly string[]): string[] {
    const procs = join(this.#directory, "cgroup.procs");
    return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', procs, ...command];
  }

  /** Call once its processes have exited. */
  remove(): void {
    rmdirSync(this.#directory);
  }
}
