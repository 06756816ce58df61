/** The line at the bottom in which the user types. */
import { type Key, typedText } from "./terminal/keyboard.ts";

export type PromptEvent = "changed" | "accepted" | "left" | "nothing";

export class Prompt {
  /** Stands before the text: "/", ":" or a label. */
  readonly sign: string;
  text: string;

  constructor(sign: string, text = "") {
    this.sign = sign;
    this.text = text;
  }

  onKey(key: Key): PromptEvent {
    const before = this.text;
    switch (key) {
      case "return":
        return "accepted";
      case "escape":
      case "ctrl-c":
        return "left";
      case "backspace":
        if (before === "") return "left";
        this.text = before.replace(/.$/su, "");
        break;
      case "ctrl-u":
        this.text = "";
        break;
      case "ctrl-w":
        this.text = before.replace(/[^/ ]*[/ ]*$/, "");
        break;
      default:
        this.text += typedText(key) ?? "";
    }
    return this.text === before ? "nothing" : "changed";
  }
}
