/** An error in the input. `readKeyFile` adds the file name. The message never contains a value. */
export class InputError extends Error {
  override readonly name: string = "InputError";
  /** 1-based. Undefined if the error applies to the whole input. */
  readonly line: number | undefined;

  constructor(line: number | undefined, message: string) {
    super(message);
    this.line = line;
  }
}
