/** The bottom line, which displays key hints, a message, a confirmation or a text prompt. */
import { displayWidth, splitGraphemes, truncate } from "../printers/display-width.ts";
import type { Hint } from "./context.ts";
import { type Line, textLine } from "./frame.ts";
import type { Key } from "./terminal/ink-renderer.ts";

export interface Prompt {
  readonly label: string;
  /** The initial text. */
  readonly text: string;
  readonly onAccept?: (text: string) => void;
  readonly onChange?: (text: string) => void;
  readonly onCancel?: () => void;
}

const YES_NO = " y/n";

/** Truncates the start of a line, because the user types at its end. */
function truncateStart(line: string, columns: number): string {
  let excess = displayWidth(line) - columns;
  if (excess <= 0) return line;
  let start = 0;
  for (const { text, width } of splitGraphemes(line)) {
    if (excess < 0) break;
    [start, excess] = [start + text.length, excess - width];
  }
  return `…${line.slice(start)}`;
}

/** Applies an editing key or a typed character to a line of input. */
function applyKey(text: string, key: Key): string {
  if (key === "backspace") return text.replace(/.$/su, "");
  if (key === "ctrl-u") return "";
  if (key === "ctrl-w") return text.replace(/[^/ ]*[/ ]*$/, "");
  return /^.$/su.test(key) ? text + key : text;
}

export class StatusBar {
  #prompt: Prompt | undefined;
  #confirmation: { readonly question: string; readonly onConfirm: () => void } | undefined;
  #message = "";

  notify(text: string): void {
    this.#message = text;
  }

  /** Calls `onConfirm` if the next key is y. */
  confirm(question: string, onConfirm: () => void): void {
    this.#confirmation = { question, onConfirm };
  }

  prompt(prompt: Prompt): void {
    this.#prompt = prompt;
  }

  /** Returns true if a confirmation or a prompt consumed the key. */
  onKey(key: Key): boolean {
    this.#message = "";
    const confirmation = this.#confirmation;
    if (confirmation !== undefined) {
      this.#confirmation = undefined;
      if (key === "y" || key === "Y") confirmation.onConfirm();
      return true;
    }
    const prompt = this.#prompt;
    if (prompt === undefined) return false;
    if (key === "return") {
      this.#prompt = undefined;
      prompt.onAccept?.(prompt.text);
    } else if (
      key === "escape" ||
      key === "ctrl-c" ||
      (key === "backspace" && prompt.text === "")
    ) {
      this.#prompt = undefined;
      prompt.onCancel?.();
    } else {
      const text = applyKey(prompt.text, key);
      this.#prompt = { ...prompt, text };
      if (text !== prompt.text) prompt.onChange?.(text);
    }
    return true;
  }

  line(hints: readonly Hint[], columns: number): Line {
    if (this.#confirmation !== undefined) {
      const question = truncate(this.#confirmation.question, columns - YES_NO.length);
      return textLine(question + YES_NO, "strong");
    }
    if (this.#prompt !== undefined) {
      return textLine(truncateStart(`${this.#prompt.label}${this.#prompt.text}_`, columns));
    }
    if (this.#message !== "") return textLine(this.#message, "strong");
    return textLine(hints.map(([key, action]) => `${key} ${action}`).join("  "), "dim");
  }
}
