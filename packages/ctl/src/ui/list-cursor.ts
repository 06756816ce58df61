/** The selected row and the scroll position of a list. */
import type { Key } from "./terminal/ink-renderer.ts";

export class ListCursor {
  index = 0;
  /** The index of the first visible row. */
  top = 0;
  #height = 1;

  /** Clamps the selection to `count` rows, and scrolls it into a viewport of `height` rows. */
  fit(count: number, height: number = this.#height): void {
    this.#height = Math.max(height, 1);
    this.index = Math.max(0, Math.min(this.index, count - 1));
    const maxTop = Math.max(0, count - this.#height);
    const minTop = Math.max(this.top, this.index - this.#height + 1);
    this.top = Math.min(minTop, this.index, maxTop);
  }

  /** Returns true if the key is a navigation key. */
  onKey(key: Key, count: number): boolean {
    const step = this.#step(key, count);
    if (step === undefined) return false;
    this.index += step;
    this.fit(count);
    return true;
  }

  #step(key: Key, count: number): number | undefined {
    switch (key) {
      case "up":
      case "k":
        return -1;
      case "down":
      case "j":
        return 1;
      case "pageup":
      case "ctrl-b":
        return 1 - this.#height || -1;
      case "pagedown":
      case "ctrl-f":
        return this.#height - 1 || 1;
      case "home":
      case "g":
        return -count;
      case "end":
      case "G":
        return count;
      default:
        return undefined;
    }
  }
}
