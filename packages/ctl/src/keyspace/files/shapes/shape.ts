/** A shape interprets the fragments of a JSON or YAML file. Each instance reads one file. */
import type { FileEntry } from "../record.ts";
import type { Fragment } from "../syntax/tree.ts";

export interface Shape {
  read(fragment: Fragment): Iterable<FileEntry>;
  /** Runs the checks that require the whole file. */
  end?(): void;
}

export const MAP_HINT = "; if the file is a nested map, use --format map and --prefix";
