/** A small tmpfs that a test can fill up. */
import { execFileSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { atExit, makeTempDir } from "./cleanup.ts";

const MIB = 1 << 20;

export class SmallDisk {
  /** The mount point. */
  readonly dir: string;

  private constructor(dir: string) {
    this.dir = dir;
  }

  /** Creates the disk, or returns the reason why it cannot be created on this host. */
  static create(mebibytes: number): SmallDisk | string {
    if (process.platform !== "linux") return "a tmpfs needs Linux";
    if (process.geteuid?.() !== 0) return "mounting a tmpfs needs root";
    const dir = join(makeTempDir("small-disk"), "disk");
    mkdirSync(dir);
    try {
      const options = ["-t", "tmpfs", "-o", `size=${mebibytes}m`];
      execFileSync("mount", [...options, "tmpfs", dir], { stdio: "pipe" });
    } catch (error) {
      return `cannot mount a tmpfs: ${(error as Error).message.trim().split("\n").at(-1)}`;
    }
    atExit(() => execFileSync("umount", ["--lazy", dir], { stdio: "ignore" }));
    return new SmallDisk(dir);
  }

  /** Uses up all free space. */
  fill(): void {
    const file = openSync(this.#filler, "a");
    try {
      for (const chunk = new Uint8Array(MIB); ;) writeSync(file, chunk);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    } finally {
      closeSync(file);
    }
  }

  freeSpace(): void {
    rmSync(this.#filler);
  }

  get #filler(): string {
    return join(this.dir, "filler");
  }
}
