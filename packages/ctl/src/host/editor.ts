/** Lets a person edit a text in the editor of their choice. */
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Host } from "./host.ts";
import { requireTerminal } from "./require-terminal.ts";
import { onInterruption } from "./signals.ts";

const OWNER_ONLY = 0o600;
const NAME_LENGTH_MAX = 100;
const IS_WINDOWS = process.platform === "win32";
const DEFAULT_EDITOR = IS_WINDOWS ? "notepad" : "vi";

/** The editor's command line, which may have arguments ("code --wait"). Throws CtlError if nobody could use it. */
export function editorOf(host: Host): string {
  const { VISUAL, EDITOR } = host.env;
  const chosen = VISUAL || EDITOR;
  if (chosen) return chosen;
  requireTerminal(
    host,
    `the editor ${DEFAULT_EDITOR}`,
    "set EDITOR to a program that needs none, or use put",
  );
  return DEFAULT_EDITOR;
}

/** A temporary file that only its owner can read. */
export class Draft {
  readonly #folder: string;
  readonly path: string;

  private constructor(folder: string, path: string) {
    this.#folder = folder;
    this.path = path;
  }

  /** The end of `title` names the file, so that the editor recognises "config.json" by its ending. */
  static async create(title: string, text: Uint8Array): Promise<Draft> {
    const folder = await mkdtemp(join(tmpdir(), "kvorumctl-"));
    const name = title.replaceAll(/.*\/(?=.)|[^\w.-]/g, "").slice(-NAME_LENGTH_MAX);
    const path = join(folder, /^\.*$/.test(name) ? "value" : name);
    await writeFile(path, text, { mode: OWNER_ONLY, flag: "wx" });
    return new Draft(folder, path);
  }

  read(): Promise<Buffer> {
    return readFile(this.path);
  }

  remove(): Promise<void> {
    return rm(this.#folder, { recursive: true, force: true });
  }
}

/** Resolves to the editor's exit status when it has ended. */
export async function openEditor(editor: string, path: string): Promise<number> {
  // Ctrl-C belongs to the editor, though the terminal sends it to this process as well.
  const interruption = onInterruption();
  try {
    return await new Promise((resolve, reject) => {
      const child = IS_WINDOWS
        ? spawn(`${editor} "${path}"`, { stdio: "inherit", shell: true })
        : spawn("sh", ["-c", `${editor} "$1"`, editor, path], { stdio: "inherit" });
      child.once("error", reject);
      child.once("close", (code) => resolve(code ?? 1));
    });
  } finally {
    interruption.release();
  }
}
