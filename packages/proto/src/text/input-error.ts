/** An error in a user's file. The caller adds the file's name. The message never contains a value. */
export class InputError extends Error {
  override readonly name: string = "InputError";
  /** 1-based. Undefined if the error applies to the whole file. */
  readonly line: number | undefined;

  constructor(line: number | undefined, message: string) {
    super(message);
    this.line = line;
  }

  /** Formats the error as "path:line: message". */
  format(path: string): string {
    return `${this.line === undefined ? path : `${path}:${this.line}`}: ${this.message}`;
  }
}
