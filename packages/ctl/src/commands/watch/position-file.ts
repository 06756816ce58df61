/** The file in which a watch keeps how far it has got. */
import { readFile, rename, writeFile } from "node:fs/promises";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { openErrorText, osErrorText } from "../../host/os-error.ts";
import type { KeyRange } from "../../input/key-range.ts";

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");

function ioError(text: string, cause: unknown): CtlError {
  return new CtlError(ExitCode.io, text, { cause });
}

/** Where a watch belongs. Its position means nothing for other keys, or in another cluster. */
export interface WatchPlace {
  readonly range: KeyRange;
  readonly clusterId: bigint;
}

export class PositionFile {
  readonly #path: string;
  readonly #identity: { readonly cluster: string; readonly key: string; readonly rangeEnd: string };

  constructor(path: string, { range, clusterId }: WatchPlace) {
    this.#path = path;
    this.#identity = {
      cluster: clusterId.toString(16),
      key: base64(range.key),
      rangeEnd: base64(range.rangeEnd),
    };
  }

  /** The last revision whose events have been handled; undefined if there is no file. */
  async read(): Promise<number | undefined> {
    let text: string;
    try {
      text = await readFile(this.#path, "utf8");
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw ioError(osErrorText("open", error, this.#path), error);
    }
    const stored = parse(text);
    if (stored === undefined) throw this.#refusal("is no file of watch --resume-file");
    const { cluster, key, rangeEnd } = this.#identity;
    if (stored["cluster"] !== cluster) throw this.#refusal("is from another cluster");
    const isSame = stored["key"] === key && stored["rangeEnd"] === rangeEnd;
    if (!isSame) throw this.#refusal("is from a watch of other keys");
    return Number(stored["revision"]);
  }

  /** The file always has the old or the new revision, never a part of one. */
  async write(revision: number): Promise<void> {
    const temporary = `${this.#path}.part`;
    try {
      await writeFile(temporary, `${JSON.stringify({ ...this.#identity, revision })}\n`);
      await rename(temporary, this.#path);
    } catch (error) {
      throw ioError(`could not write ${this.#path} (${openErrorText(error, temporary)})`, error);
    }
  }

  #refusal(why: string): CtlError {
    return new CtlError(ExitCode.badArgs, `${this.#path} ${why}: give another file, or remove it`);
  }
}

function parse(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    const isObject = typeof value === "object" && value !== null && "revision" in value;
    return isObject && Number.isSafeInteger(value.revision) ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}
