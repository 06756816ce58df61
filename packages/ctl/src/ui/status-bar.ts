/** The bottom line: hints, a message, a question, or text that the user types. */
import { cut, displayWidth, graphemesOf } from "../printers/display-width.ts";
import type { Hint } from "./context.ts";
import { type Line, textLine } from "./frame.ts";
import { Prompt } from "./prompt.ts";
import type { Key } from "./terminal/keyboard.ts";

interface Question {
  readonly text: string;
  readonly work: () => void;
}

export interface DialogEvents {
  /** The text behind `/` is different. */
  readonly onFilter: (text: string) => void;
  /** The user wants to be somewhere else. */
  readonly onGoTo: (text: string) => void;
}

const CHOICES = " y/n";

/** The end of a line that is too long, because that is where the user types. */
function endOf(line: string, columns: number): string {
  let excess = displayWidth(line) - columns;
  if (excess <= 0) return line;
  let start = 0;
  for (const { text, width } of graphemesOf(line)) {
    if (excess < 0) break;
    [start, excess] = [start + text.length, excess - width];
  }
  return `…${line.slice(start)}`;
}

export class Dialog {
  readonly #events: DialogEvents;
  #prompt: Prompt | undefined;
  #onAccept: ((text: string) => void) | undefined;
  #question: Question | undefined;
  #message = "";

  constructor(events: DialogEvents) {
    this.#events = events;
  }

  say(text: string): void {
    this.#message = text;
  }

  /** Calls `work` if the next key is y. */
  ask(text: string, work: () => void): void {
    this.#question = { text, work };
  }

  /** Opens the line for a text. */
  type(sign: "/" | ":", text = ""): void {
    this.prompt(sign, text, (typed) => {
      if (sign === ":" && typed !== "") this.#events.onGoTo(typed);
    });
  }

  /** Opens the line for a text, which `onAccept` gets after Enter. */
  prompt(label: string, text: string, onAccept: (text: string) => void): void {
    this.#prompt = new Prompt(label, text);
    this.#onAccept = onAccept;
  }

  /** Returns false if the key is for the page above. */
  onKey(key: Key): boolean {
    this.#message = "";
    const question = this.#question;
    if (question !== undefined) {
      this.#question = undefined;
      if (key === "y" || key === "Y") question.work();
      return true;
    }
    const prompt = this.#prompt;
    if (prompt === undefined) return false;
    const event = prompt.onKey(key);
    const isFilter = prompt.sign === "/";
    if (event === "accepted" || event === "left") this.#prompt = undefined;
    if (isFilter && event === "changed") this.#events.onFilter(prompt.text);
    if (isFilter && event === "left") this.#events.onFilter("");
    if (event === "accepted") this.#onAccept?.(prompt.text);
    return true;
  }

  line(hints: readonly Hint[], columns: number): Line {
    if (this.#question !== undefined) {
      return textLine(cut(this.#question.text, columns - CHOICES.length) + CHOICES, "strong");
    }
    if (this.#prompt !== undefined) {
      return textLine(endOf(`${this.#prompt.sign}${this.#prompt.text}_`, columns));
    }
    if (this.#message !== "") return textLine(this.#message, "strong");
    return textLine(hints.map(([key, effect]) => `${key} ${effect}`).join("  "), "dim");
  }
}
