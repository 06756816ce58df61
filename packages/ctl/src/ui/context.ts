/** What the pages of the `ui` share: the cluster, and ways to reach the user. */
import type { Session } from "../session/session.ts";
import type { Pane, Size } from "./frame.ts";
import type { Key } from "./terminal/keyboard.ts";

export type Lend = <T>(work: () => Promise<T>) => Promise<T>;

export interface Desk {
  readonly session: Session;
  /** Keys outside this prefix are never touched. */
  readonly prefix: string;
  readonly separator: string;
  readonly isReadOnly: boolean;
  /** Something on the screen is different. */
  changed(): void;
  /** Shows a line at the bottom until the next key. */
  say(text: string): void;
  /** Does `work` if the user answers with y. */
  ask(question: string, work: () => Promise<void>): void;
  /** Lets the user type a line after `label`, starting with `text`. Enter passes it on, Esc drops it. */
  prompt(label: string, text: string, onAccept: (text: string) => void): void;
  /** Tells the user if `work` fails. */
  attempt(work: () => Promise<void>): Promise<void>;
  /** Gives the terminal to another program as long as `work` runs. */
  readonly lend: Lend;
  /** Opens the page with the changes below a prefix. */
  watch(prefix: string): void;
}

/** A key and what it does, for the bottom line and the help. */
export type Hint = readonly [key: string, effect: string];

export interface Page {
  /** What `:` calls it. */
  readonly name: string;
  readonly hints: readonly Hint[];
  /** The text that rows must contain; empty for all. */
  filter: string;
  /** Called when the page is opened, and every second as long as it is on the screen. */
  refresh(): Promise<void>;
  /** Returns false if the key means nothing here. */
  onKey(key: Key): boolean;
  /** The panes for a part of the screen of this size, whose rows begin with 0. */
  panes(size: Size): readonly Pane[];
}
