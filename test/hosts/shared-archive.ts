/** The backup directory that all hosts share. */
import { mkdirSync, renameSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";

export class SharedArchive {
  readonly #dir = makeTempDir("archive");
  readonly #mountPoint = join(this.#dir, "mount");
  readonly url: string = `file://${this.#mountPoint}/archive`;
  /** Turns on continuous backup to this archive. */
  readonly flag: string = `--backup-to=${this.url}`;
  /** The same, as a line of a configuration file. */
  readonly setting: string = `backup-to: ${this.url}`;

  constructor() {
    mkdirSync(join(this.#dir, "share"));
    this.mount();
  }

  get isMounted(): boolean {
    return statSync(this.#mountPoint).isDirectory();
  }

  mount(): void {
    this.#linkTo("share");
  }

  /** Makes every access fail with ENOTDIR. */
  unmount(): void {
    this.#linkTo("/dev/null");
  }

  /** The switch is atomic, because a member would create a missing directory. */
  #linkTo(target: string): void {
    const next = join(this.#dir, "next");
    symlinkSync(target, next);
    renameSync(next, this.#mountPoint);
  }
}
