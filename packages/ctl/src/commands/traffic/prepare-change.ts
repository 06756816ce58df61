import type { CommandContext } from "../../command.ts";
import { Output } from "../../printers/output.ts";
import type { Listing } from "../../report.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import type { Session } from "../../session/session.ts";

/** Fails before anything is changed if the context is read-only, or if the output format cannot render the result. */
export async function prepareChange(context: CommandContext, sample: Listing): Promise<Session> {
  const session = await context.session();
  (await choosePrinter(context.path, context.flags, session.flags)).print(sample, new Output());
  await session.checkWritable();
  return session;
}
