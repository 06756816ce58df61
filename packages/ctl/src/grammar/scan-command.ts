import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { allFlags, type CommandPath, isOwnCommand } from "./command-spec.ts";
import { type ScannedArguments, scanArguments } from "./flag-scan.ts";

/**
 * Reads the arguments of a command by the rules that apply to it. A usage error normally ends with status 1. With
 * `--exit-code` that status is an answer, so the error is thrown with another one.
 */
export function scanCommand(path: CommandPath, args: readonly string[]): ScannedArguments {
  const flags = allFlags(path);
  const scanned = scanArguments(flags, args, isOwnCommand(path));
  if (scanned.error === undefined) return scanned;
  const hasExitCode =
    flags.some(({ name }) => name === "exit-code") &&
    args.some((argument) => /^--exit-code(?:=|$)/.test(argument));
  if (hasExitCode) throw new CtlError(ExitCode.badArgs, scanned.error);
  return scanned;
}
