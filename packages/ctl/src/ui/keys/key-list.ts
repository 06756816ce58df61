/** The interface that the key tree and the search results share. */
import type { Line, Size } from "../frame.ts";
import type { Key } from "../terminal/ink-renderer.ts";

export interface SelectedKey {
  /** The full key, or the prefix of a directory. */
  readonly name: Uint8Array;
  readonly isDirectory: boolean;
}

export interface KeyList {
  readonly selected: SelectedKey | undefined;
  /** Returns true if the key press was handled. */
  onKey(key: Key): boolean;
  lines(size: Size): readonly Line[];
  /** Reloads the visible rows. */
  refresh(): Promise<void>;
}
