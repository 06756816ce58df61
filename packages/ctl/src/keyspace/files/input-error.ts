/** Says what is wrong with the input; `readKeyFile` adds the file's name. The text never contains a value. */
export class InputError extends Error {
  override readonly name: string = "InputError";
  /** Counted from 1. Undefined if the input as a whole is at fault. */
  readonly line: number | undefined;

  constructor(line: number | undefined, message: string) {
    super(message);
    this.line = line;
  }
}
