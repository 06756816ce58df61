/** `auth reset-root`: replaces a lost root password, on a member's host. */
import { resolve } from "node:path";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { withOffline } from "../../offline.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { resultReport } from "../shared/result.ts";

export const authResetRoot: Command = async ({ args, flags, path }) => {
  const dataDir = flags.string("data-dir");
  if (args.length > 0 || dataDir === "") {
    throw badArguments("auth reset-root requires --data-dir of a running member, and no arguments");
  }
  // An invalid --write-out must fail before the password changes.
  await choosePrinter(path, flags);
  const password = await withOffline((offline) => offline.resetRootPassword(resolve(dataDir)));
  return resultReport([password], { user: "root", password });
};
