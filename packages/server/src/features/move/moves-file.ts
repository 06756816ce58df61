/**
 * The address changes that an operator has recorded in a member's data directory. Write access to that directory is the
 * authority for them. The command and the member each write their own files, so neither can undo the other's update.
 */
import { readFile, replaceFile } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { errorCode } from "../../base/lib/error-code.ts";
import { isId, isString, isStrings } from "../../base/lib/json.ts";
import { ValueError } from "../../base/lib/value-error.ts";

/** Written by the command. */
export const MOVES_FILE = "moves.json";
/** Written by the member: the IDs of the moves that its member list reflects. */
export const FINISHED_FILE = "moves-finished.json";
/** A running member has its store locked, so the command asks it for the member list by creating this file. */
export const LIST_REQUEST_FILE = "LIST-MEMBERS";
export const LIST_RESULT_FILE = "LIST-MEMBERS-RESULT";

export interface Move {
  /** Random. */
  readonly id: string;
  /** Hexadecimal. */
  readonly memberId: string;
  readonly peerURLs: readonly string[];
  /** The hosts that the member leaves. */
  readonly formerHosts: readonly string[];
}

export interface ListedMember {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
}

export interface MemberList {
  readonly localId: string;
  readonly members: readonly ListedMember[];
}

function isMove(move: Partial<Move> | null): boolean {
  const { id, memberId, peerURLs, formerHosts } = move ?? {};
  return isString(id) && isId(memberId) && isStrings(peerURLs) && isStrings(formerHosts);
}

export class MoveFiles {
  readonly #fs: FileSystem;
  readonly #directory: string;

  constructor(fs: FileSystem, dataDir: string) {
    this.#fs = fs;
    this.#directory = `${dataDir}/member`;
  }

  path(name: string): string {
    return `${this.#directory}/${name}`;
  }

  /** Rejects with `ValueError` if a file is corrupt. */
  async readMoves(): Promise<{ readonly moves: Move[]; readonly finished: string[] }> {
    const moves = (await this.read(MOVES_FILE)) ?? [];
    if (!Array.isArray(moves) || !moves.every(isMove)) throw this.#corruptError(MOVES_FILE);
    const finished = moves.length === 0 ? [] : ((await this.read(FINISHED_FILE)) ?? []);
    if (!isStrings(finished)) throw this.#corruptError(FINISHED_FILE);
    return { moves, finished };
  }

  /** Returns undefined if the file does not exist. */
  async read(name: string): Promise<unknown> {
    try {
      return JSON.parse(Buffer.from(await readFile(this.#fs, this.path(name))).toString());
    } catch (error) {
      if (errorCode(error) === "ENOENT") return undefined;
      throw error instanceof SyntaxError ? this.#corruptError(name) : error;
    }
  }

  write(name: string, value: unknown): Promise<void> {
    const text = `${JSON.stringify(value, undefined, 2)}\n`;
    return replaceFile(this.#fs, this.#directory, name, Buffer.from(text));
  }

  #corruptError(name: string): ValueError {
    return new ValueError(
      `${this.path(name)} is corrupt: remove it, and run kvorumctl member move again`,
    );
  }
}
