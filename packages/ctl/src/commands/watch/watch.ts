import type { Command } from "../../command.ts";
import { badArguments, interruptedError } from "../../ctl-error.ts";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { DECODE_FLAGS } from "../shared/flags.ts";
import { filterEvents } from "./filter-events.ts";
import { follow } from "./follow.ts";
import {
  keysFromEnvironment,
  buildWatchOptions,
  parseGlob,
  parseWatchTarget,
} from "./arguments.ts";

export const watch: Command = async (context) => {
  const { args, dashIndex, flags, io, session } = context;
  if (flags.string("output") === "table") {
    throw badArguments(
      "watch does not support table output, because it never finishes; use watch --live for a live table",
    );
  }
  const envKeys = keysFromEnvironment(io.env);
  const glob = await parseGlob(flags);
  if (flags.bool("interactive")) {
    if (glob) throw badArguments("with --interactive, give --glob in each watch line");
    const decodeFlag = DECODE_FLAGS.find(({ name }) => flags.bool(name));
    if (decodeFlag !== undefined) {
      throw badArguments(`--${decodeFlag.name} cannot be combined with --interactive`);
    }
    const { watchInteractive } = await import("./interactive.ts");
    return watchInteractive(context, envKeys);
  }
  if (flags.bool("live")) {
    const { watchLive } = await import("./live.ts");
    return watchLive(context, glob);
  }
  const { keys, command } = parseWatchTarget(args, dashIndex, envKeys, glob);
  const options = buildWatchOptions(keys, flags, glob);
  const store = await session();
  const usesChangeFormat = flags.bool("diff") || flags.bool("time");
  const decoder = await chooseDecoder(flags, {
    format: store.printer.format,
    isDefault: flags.bool("diff"),
    hasEtcdctlJson: !usesChangeFormat,
  });
  const printer = usesChangeFormat
    ? await (await import("./changes.ts")).createChangePrinter(context, store, decoder)
    : decoder && (await import("./decoded.ts")).createDecodedPrinter(context, decoder);
  const watch = { ...options, prevKv: options.prevKv || usesChangeFormat };
  const path = flags.string("resume-file");
  const responses =
    path === ""
      ? store.client.watch(watch)
      : await (await import("./resume.ts")).resumeWatch({ store, watch, glob, path });
  await follow(context, glob ? filterEvents(responses, glob) : responses, { command, printer });
  throw interruptedError("watch is canceled by the server");
};
