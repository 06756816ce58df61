/** A shape says what the pieces of a JSON or YAML file mean. One instance reads one file. */
import type { FileEntry } from "../record.ts";
import type { Piece } from "../syntax/tree.ts";

export interface Shape {
  read(piece: Piece): Iterable<FileEntry>;
  /** Checks what shows only at the end of the file. */
  end?(): void;
}

export const MAP_ADVICE = "; if the file is a nested map, give --format map and --prefix";
