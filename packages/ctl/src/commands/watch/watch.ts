import type { Command } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { badArguments } from "../shared/arguments.ts";
import { follow } from "./follow.ts";
import { keysFromEnvironment, watchOptions, watchTarget } from "./arguments.ts";

export const watch: Command = async (context) => {
  const { args, dashAt, flags, host, session } = context;
  if (flags.string("output") === "table") {
    throw badArguments(
      "watch does not support table output, because it never finishes; use watch --live for a live table",
    );
  }
  const fromEnvironment = keysFromEnvironment(host.env);
  if (flags.bool("interactive")) {
    const { watchInteractive } = await import("./interactive.ts");
    return watchInteractive(context, fromEnvironment);
  }
  if (flags.bool("live")) {
    const { watchLive } = await import("./live.ts");
    return watchLive(context);
  }
  const { keys, command } = watchTarget(args, dashAt, fromEnvironment);
  const options = watchOptions(keys, flags);
  const store = await session();
  const usesChangeFormat = flags.bool("diff") || flags.bool("time");
  const printer = usesChangeFormat
    ? await (await import("./changes.ts")).changePrinter(context, store)
    : undefined;
  const watch = { ...options, prevKv: options.prevKv || usesChangeFormat };
  const path = flags.string("resume-file");
  const warn = (text: string): void => host.err(`${text}\n`);
  const responses =
    path === ""
      ? store.client.watch(watch)
      : await (await import("./resume.ts")).resumedWatch({ store, watch, path, warn });
  await follow(context, responses, { command, printer });
  throw new CtlError(ExitCode.interrupted, "watch is canceled by the server");
};
