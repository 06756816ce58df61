/** Marks the text that `--decode` prints, so that commands that write values can refuse it. */

export const DECODED_HEADER = "# kvorumctl --decode: ";

export const DECODED_INPUT_MESSAGE =
  "the input was printed with --decode and is not the stored value; restore keys with undo, or read them without --decode";

/** Also recognizes JSON and YAML output, by the start of a listing and the field of a decoded value. */
export function isDecodedOutput(text: string): boolean {
  if (text.startsWith(DECODED_HEADER)) return true;
  return (
    /^(?:\{\s*"revision": ?\d+,\s*"count"|revision: \d+\ncount):/.test(text) &&
    /[\s,]"?value(?:Object|Encrypted|Error)"?:/.test(text)
  );
}
