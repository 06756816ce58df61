/** `--exit-code`, as in git: status 1 means that there are differences, so no error may end with it. */
import type { CommandContext } from "../../command.ts";
import { CtlError, SilentExit } from "../../ctl-error.ts";
import { errorText } from "../../error-text.ts";
import { ExitCode } from "../../exit-codes.ts";
import { Output } from "../../printers/output.ts";
import { choosePrinter } from "../../session/choose-printer.ts";

const DIFFERENT = 1;
/** As in diff(1). */
const TROUBLE = 2;

type Comparison = (context: CommandContext) => Promise<boolean>;

function withOtherStatus(error: unknown): unknown {
  const isKnown = error instanceof CtlError || error instanceof SilentExit;
  if (isKnown && error.exitCode !== ExitCode.error) return error;
  if (error instanceof SilentExit) return new SilentExit(TROUBLE);
  return new CtlError(TROUBLE, errorText(error), { cause: error });
}

/** `-o table` prints at the end, which a command that ends with a status never reaches. So it is finished here. */
async function printedInFull(context: CommandContext, compare: Comparison): Promise<boolean> {
  const { path, flags, host } = context;
  const printer = await choosePrinter(path, flags);
  if (printer.end === undefined) return compare(context);
  const output = new Output(await host.styleOf("stdout"), host.columns);
  const print: CommandContext["print"] = (report) => Promise.resolve(printer.print(report, output));
  if (!(await compare({ ...context, print }))) return false;
  printer.end(output);
  host.out(output.stdout);
  return true;
}

/** `compare` resolves to true if it has found differences. */
export async function withExitCode(context: CommandContext, compare: Comparison): Promise<void> {
  const isDifferent = await printedInFull(context, compare).catch((error: unknown) => {
    throw withOtherStatus(error);
  });
  if (isDifferent) throw new SilentExit(DIFFERENT);
}
