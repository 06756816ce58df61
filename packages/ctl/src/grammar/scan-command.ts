import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { allFlags, type CommandPath, isExtensionCommand } from "./command-spec.ts";
import { type ScannedArguments, scanArguments } from "./flag-scan.ts";

/**
 * Parses the arguments of a command. A usage error normally exits with code 1. With `--exit-code`, 1 means that
 * differences were found, so the error is thrown with `ExitCode.badArgs` instead.
 */
export function scanCommand(path: CommandPath, args: readonly string[]): ScannedArguments {
  const flags = allFlags(path);
  const scanned = scanArguments(flags, args, isExtensionCommand(path));
  if (scanned.error === undefined) return scanned;
  const hasExitCode =
    flags.some(({ name }) => name === "exit-code") &&
    args.some((argument) => /^--exit-code(?:=|$)/.test(argument));
  if (hasExitCode) throw new CtlError(ExitCode.badArgs, scanned.error);
  return scanned;
}
