/** The interfaces between the app and its pages. */
import type { Decoder } from "../kubernetes/decoder.ts";
import type { Session } from "../session/session.ts";
import type { Pane, Size } from "./frame.ts";
import type { Key } from "./terminal/ink-renderer.ts";

/** Releases the terminal to another process while `task` runs. */
export type SuspendFor = <T>(task: () => Promise<T>) => Promise<T>;

export interface UiContext {
  readonly session: Session;
  /** Keys outside this prefix are never accessed. */
  readonly prefix: string;
  readonly separator: string;
  readonly isReadOnly: boolean;
  /** Undefined with `--decode=false`. */
  readonly decoder: Decoder | undefined;
  /** Schedules a new frame. */
  redraw(): void;
  /** Displays a message in the status bar until the next key press. */
  notify(text: string): void;
  /** Runs `task` if the user confirms with y. */
  confirm(question: string, task: () => Promise<void>): void;
  /** Prompts for a line of input, prefilled with `text`. Enter accepts it and Esc cancels. */
  prompt(label: string, text: string, onAccept: (text: string) => void): void;
  /** Runs `task`, and displays its error in the status bar if it fails. */
  runTask(task: () => Promise<void>): Promise<void>;
  readonly suspendFor: SuspendFor;
  /** Opens the live page for a prefix. */
  watch(prefix: string): void;
}

export const READ_ONLY_MESSAGE = "cannot modify anything with --read-only";

/** A key binding, as listed in the status bar and the help. */
export type Hint = readonly [key: string, action: string];

export interface Page {
  /** The tab title, which `:` also accepts. */
  readonly name: string;
  readonly hints: readonly Hint[];
  /** Only rows that contain this text are displayed. */
  filter: string;
  /** Called when the page is opened, and about once a second while it is visible. */
  refresh(): Promise<void>;
  /** Returns true if the key was handled. */
  onKey(key: Key): boolean;
  /** Lays out the page in an area of this size. Pane positions are relative to that area. */
  panes(size: Size): readonly Pane[];
}
