/** Opens text in the user's editor. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Io } from "./io.ts";
import { requireTerminal } from "./require-terminal.ts";
import { trapSignals } from "./signals.ts";

const OWNER_ONLY = 0o600;
const NAME_LENGTH_MAX = 100;
const IS_WINDOWS = process.platform === "win32";
const DEFAULT_EDITOR = IS_WINDOWS ? "notepad" : "vi";

/**
 * Returns the editor command, which may have arguments ("code --wait"). Throws CtlError if the default editor
 * is needed and there is no terminal.
 */
export function editorCommand(io: Io): string {
  const { VISUAL, EDITOR } = io.env;
  const configured = VISUAL || EDITOR;
  if (configured) return configured;
  requireTerminal(
    io,
    `the editor ${DEFAULT_EDITOR}`,
    "set EDITOR to an editor that does not need one, or use put",
  );
  return DEFAULT_EDITOR;
}

/** A temporary file that only its owner can read. */
export class DraftFile {
  readonly #directory: string;
  readonly path: string;

  private constructor(directory: string, path: string) {
    this.#directory = directory;
    this.path = path;
  }

  /** The file is named after the last segment of `title`, so that the editor can detect the type of "config.json". */
  static async create(title: string, text: Uint8Array): Promise<DraftFile> {
    const directory = await mkdtemp(join(tmpdir(), "kvorumctl-"));
    const name = title.replaceAll(/.*\/(?=.)|[^\w.-]/g, "").slice(-NAME_LENGTH_MAX);
    const path = join(directory, /^\.*$/.test(name) ? "value" : name);
    await writeFile(path, text, { mode: OWNER_ONLY, flag: "wx" });
    return new DraftFile(directory, path);
  }

  read(): Promise<Buffer> {
    return readFile(this.path);
  }

  remove(): Promise<void> {
    return rm(this.#directory, { recursive: true, force: true });
  }
}

/** Runs the editor and resolves to its exit status. */
export async function openEditor(editor: string, path: string): Promise<number> {
  // Ignore Ctrl-C: it is meant for the editor, but the terminal also sends it to this process.
  using _trap = trapSignals();
  const child = IS_WINDOWS
    ? spawn(`${editor} "${path}"`, { stdio: "inherit", shell: true })
    : spawn("sh", ["-c", `${editor} "$1"`, editor, path], { stdio: "inherit" });
  const [code] = (await once(child, "close")) as [number | null];
  return code ?? 1;
}
