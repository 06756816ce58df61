/**
 * The certificate files that the cluster may replace: those under `joined` in the data directory. A certificate and its
 * key must change together, so each update is first written to a journal, which the next start replays after a crash.
 */
import { resolve } from "node:path";
import { pemToUtf8 } from "@kvorum/proto/text";
import { tryParseJson } from "../../base/lib/json.ts";
import { JOINED_DIR, CA_KEY_FLAG, savedFileName } from "../../config/joined-settings.ts";
import { readFile, replaceFile, tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { createPrivateDirectory } from "../../base/env/private-directory.ts";
import { CertificateError } from "../../transport/tls/certificate-error.ts";

export type Side = "client" | "peer";
export const SIDES: readonly Side[] = ["client", "peer"];

export const STATE_FILE = "pki.json";
export { CA_KEY_FLAG };
/** The file holds two keys during a rotation. */
export const CA_KEY_FILE: string = savedFileName(CA_KEY_FLAG);
const JOURNAL_FILE = "pki-update.json";

export type SideFile = "cert-file" | "key-file" | "trusted-ca-file";

export function sideFlag(side: Side, file: SideFile): string {
  return side === "peer" ? `peer-${file}` : file;
}

export function sideFileName(side: Side, file: SideFile): string {
  return savedFileName(sideFlag(side, file));
}

/** New contents by file name. An empty string removes the file. */
export type FileUpdate = Readonly<Record<string, string>>;

export class ManagedFiles {
  readonly #fs: FileSystem;
  readonly #directory: string;

  constructor(fs: FileSystem, dataDir: string) {
    this.#fs = fs;
    this.#directory = resolve(dataDir, JOINED_DIR);
  }

  path(name: string): string {
    return resolve(this.#directory, name);
  }

  /** Reports whether a configured path is this managed file. */
  isAt(name: string, configuredPath: string): boolean {
    return resolve(configuredPath) === this.path(name);
  }

  /** Returns an empty string if the file does not exist. */
  async read(name: string): Promise<string> {
    const path = this.path(name);
    if ((await tryStat(this.#fs, path)) === undefined) return "";
    return pemToUtf8(await readFile(this.#fs, path)).toString();
  }

  async update(files: FileUpdate): Promise<void> {
    await createPrivateDirectory(this.#fs, this.#directory);
    await this.recover();
    await replaceFile(this.#fs, this.#directory, JOURNAL_FILE, Buffer.from(JSON.stringify(files)));
    await this.#apply(files);
  }

  /** Completes an interrupted update. Call it before the files are read. */
  async recover(): Promise<void> {
    const journal = await this.read(JOURNAL_FILE);
    if (journal === "") return;
    // The parser's message would quote the file, which holds private keys.
    const files = tryParseJson(journal) as FileUpdate | undefined;
    if (!files) throw new CertificateError(`${this.path(JOURNAL_FILE)} is corrupt: remove it`);
    await this.#apply(files);
  }

  async #apply(files: FileUpdate): Promise<void> {
    for (const [name, content] of Object.entries(files)) {
      if (content !== "") await replaceFile(this.#fs, this.#directory, name, Buffer.from(content));
      else await this.#remove(name);
    }
    await this.#remove(JOURNAL_FILE);
  }

  async #remove(name: string): Promise<void> {
    if ((await tryStat(this.#fs, this.path(name))) === undefined) return;
    await this.#fs.remove(this.path(name));
    await this.#fs.syncDirectory(this.#directory);
  }
}
