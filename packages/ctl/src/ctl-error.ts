import { hideUrlPasswords } from "@kvorum/proto";
import { ExitCode } from "./exit-codes.ts";

interface CtlErrorOptions extends ErrorOptions {
  /** Gives the remedy on a line of its own, for a message that must match etcdctl's. */
  readonly hint?: string | undefined;
}

/** Terminates the command with an exit status. The message is printed on stderr after "Error: ". */
export class CtlError extends Error {
  override readonly name: string = "CtlError";
  readonly exitCode: number;
  readonly hint: string | undefined;

  constructor(exitCode: number, message: string, options?: CtlErrorOptions) {
    super(hideUrlPasswords(message), options);
    this.hint = options?.hint;
    this.exitCode = exitCode;
  }
}

/** A general failure, with exit status 1. */
export function commandError(message: string, options?: CtlErrorOptions): CtlError {
  return new CtlError(ExitCode.error, message, options);
}

/** A failure before the first change. */
export const refuse = (reason: string): CtlError => commandError(`${reason}; nothing was changed`);

export function badArguments(message: string, hint?: string): CtlError {
  return new CtlError(ExitCode.badArgs, message, { hint });
}

export function badFeature(message: string, options?: CtlErrorOptions): CtlError {
  return new CtlError(ExitCode.badFeature, message, options);
}

export function invalidInput(message: string, hint?: string): CtlError {
  return new CtlError(ExitCode.invalidInput, message, { hint });
}

export function ioError(message: string, options?: CtlErrorOptions): CtlError {
  return new CtlError(ExitCode.io, message, options);
}

export function interruptedError(message: string, options?: CtlErrorOptions): CtlError {
  return new CtlError(ExitCode.interrupted, message, options);
}

export function exitCodeOf(error: unknown): number {
  return error instanceof CtlError ? error.exitCode : ExitCode.error;
}

/** Terminates the command with an exit status and no message, because all output has already been printed. */
export class SilentExit extends Error {
  override readonly name: string = "SilentExit";
  readonly exitCode: number;

  constructor(exitCode: number) {
    super(`exit status ${exitCode}`);
    this.exitCode = exitCode;
  }
}

/**
 * Explains an error whose own message must match etcdctl's. It is set as that error's `cause`, and is printed on the
 * line before the message.
 */
export class Explanation extends Error {
  override readonly name: string = "Explanation";
}

/** Reports whether the message has a clause after its cause, which says what was changed or what to do next. */
export function addsToCause(error: unknown): boolean {
  return (
    error instanceof CtlError &&
    !(error.cause instanceof Explanation) &&
    error.message.includes("; ")
  );
}
