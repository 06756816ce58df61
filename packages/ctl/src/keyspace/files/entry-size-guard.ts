/** Bounds the input between two entries. That limits what any parser holds, and ends endless input without keys. */
import { countLines } from "./decode.ts";
import { InputError } from "./input-error.ts";
import { countText, ENTRY_BYTES_MAX, ENTRY_LINES_MAX, sizeText } from "./limits.ts";

export class EntrySizeGuard {
  #lastEntryLine = 1;
  #length = 0;
  #lines = 0;

  entryEnded(line: number): void {
    this.#lastEntryLine = line;
    this.#length = 0;
    this.#lines = 0;
  }

  async *watch(chunks: AsyncIterable<string>): AsyncGenerator<string> {
    for await (const chunk of chunks) {
      if (this.#length > ENTRY_BYTES_MAX || this.#lines > ENTRY_LINES_MAX) {
        const limit = `${sizeText(ENTRY_BYTES_MAX)} or ${countText(ENTRY_LINES_MAX)} lines`;
        const text = `no entry ends within ${limit} from here, the limit for one entry or nested map; split it, or list the keys as export does`;
        throw new InputError(this.#lastEntryLine, text);
      }
      this.#length += chunk.length;
      this.#lines += countLines(chunk);
      yield chunk;
    }
  }
}
