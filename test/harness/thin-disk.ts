/**
 * A thin-provisioned disk, which can run out of space without its file system noticing: ext4 on a loop device
 * over a sparse file on a small tmpfs. A write to an unallocated block fails only when it reaches the device.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { atExit, makeTempDir } from "./cleanup.ts";

const PROGRAMS = ["losetup", "mkfs.ext4", "fallocate", "mount", "umount"];
const PATH = `${process.env["PATH"] ?? ""}:/usr/sbin:/sbin`;

function run(program: string, ...args: readonly string[]): string {
  return execFileSync(program, args, { encoding: "utf8", env: { PATH }, stdio: "pipe" }).trim();
}

export class ThinDisk {
  /** The mount point of its file system. */
  readonly dir: string;
  readonly #backingDir: string;
  readonly #image: string;
  #device = "";
  #isMounted = false;

  private constructor() {
    const root = makeTempDir("disk");
    this.dir = join(root, "disk");
    this.#backingDir = join(root, "room");
    this.#image = join(this.#backingDir, "image");
    for (const dir of [this.dir, this.#backingDir]) mkdirSync(dir);
  }

  /** Creates the disk, or returns the reason why it cannot be created on this host. */
  static create(): ThinDisk | string {
    if (process.platform !== "linux") return "loop devices need Linux";
    if (process.geteuid?.() !== 0) return "mounting a loop device needs root";
    const disk = new ThinDisk();
    atExit(() => disk.#dispose());
    try {
      for (const program of PROGRAMS) run("sh", "-c", `command -v ${program}`);
      run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", disk.#backingDir);
      run("truncate", "-s", "256M", disk.#image);
      // The file system has no journal, so that only the writes under test fail.
      const layout = ["-b", "4096", "-O", "^has_journal", "-E", "nodiscard"];
      run("mkfs.ext4", "-q", ...layout, disk.#image);
      disk.#device = run("losetup", "-f", "--show", disk.#image);
      // A loop device reports success if a write's first page fits, so limit each write to one page.
      writeFileSync(`/sys/block/${basename(disk.#device)}/queue/max_sectors_kb`, "4");
      disk.#mount();
      return disk;
    } catch (error) {
      disk.#dispose();
      return `cannot mount a loop device: ${(error as Error).message.split("\n").at(-1)}`;
    }
  }

  /** Exhausts the backing store, so that writes to blocks that hold only zeros fail. */
  fill(): void {
    run("sync", "-f", this.dir);
    run("fallocate", "--dig-holes", this.#image);
    try {
      writeFileSync(join(this.#backingDir, "filler"), new Uint8Array(64 << 20));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  freeSpace(): void {
    rmSync(join(this.#backingDir, "filler"));
  }

  /** Remounts the disk to drop the page cache, leaving only what reached the device. The disk must not be in use. */
  dropCache(): void {
    this.#unmount();
    this.#mount();
  }

  #mount(): void {
    run("mount", this.#device, this.dir);
    this.#isMounted = true;
  }

  #unmount(): void {
    run("umount", this.dir);
    this.#isMounted = false;
  }

  #dispose(): void {
    const steps = [
      // Unmount lazily, because a process that is about to exit may still be using the disk.
      () => this.#isMounted && run("umount", "--lazy", this.dir),
      () => this.#device !== "" && run("losetup", "-d", this.#device),
      () => run("umount", "--lazy", this.#backingDir),
    ];
    for (const step of steps) {
      try {
        step();
      } catch {
        // A step fails if there is nothing to undo.
      }
    }
  }
}
