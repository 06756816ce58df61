/** A list of keys from which the user chooses one: the tree, or what a search has found. */
import type { Line, Size } from "../frame.ts";
import type { Key } from "../terminal/keyboard.ts";

export interface ChosenKey {
  /** The whole key, or the name of a folder. */
  readonly name: Uint8Array;
  readonly isFolder: boolean;
}

export interface KeyList {
  readonly chosen: ChosenKey | undefined;
  /** Returns false if the key means nothing here. */
  onKey(key: Key): boolean;
  /** The part of the list that is on the screen. */
  lines(size: Size): readonly Line[];
  /** Reads again what is on the screen. */
  refresh(): Promise<void>;
}
