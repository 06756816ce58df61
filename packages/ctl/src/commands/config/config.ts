/** `config set` and `config unset`: change cluster-wide settings. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { parseRecipientLists } from "../../input/recipients.ts";
import type { Io } from "../../io/io.ts";
import { textListing } from "../../report.ts";
import { withUnsupportedMessage } from "../shared/with-unsupported-message.ts";

export const SETTINGS_UNSUPPORTED =
  "this server does not support cluster-wide settings: set the flag on each member";

type Pair = readonly [name: string, value: string];

async function normalizeRecipients(pairs: readonly Pair[], io: Io): Promise<Pair[]> {
  const normalize = async ([name, value]: Pair): Promise<Pair> => {
    if (name !== "backup-recipients" || ["", "none", "off"].includes(value)) return [name, value];
    return [name, (await parseRecipientLists(io, name, [value], ExitCode.error)).join()];
  };
  return Promise.all(pairs.map(normalize));
}

export const configSet: Command = async ({ args, io, session }) => {
  if (args.length === 0 || args.length % 2 !== 0) {
    throw badArguments("config set takes names and values, such as quota-backend-bytes 8GiB");
  }
  const given = Array.from({ length: args.length / 2 }, (_, index) => {
    return [args[2 * index] ?? "", args[2 * index + 1] ?? ""] as const;
  });
  const pairs = await normalizeRecipients(given, io);
  const set = Object.fromEntries(pairs);
  const conflict = pairs.find(([name, value]) => set[name] !== value);
  if (conflict !== undefined) throw badArguments(`${conflict[0]} is given two different values`);
  const { client, call } = await session();
  await withUnsupportedMessage(
    call((options) => client.cluster.changeSettings({ set }, options)),
    SETTINGS_UNSUPPORTED,
  );
  return textListing(
    [
      ...pairs.map(([name, value]) => `${name} is ${value} for all members`),
      ...("backup-to" in set
        ? [`To see the result on every member: ${kvorumctl("backup status")}`]
        : []),
    ],
    { set },
  );
};

export const configUnset: Command = async ({ args: unset, session }) => {
  if (unset.length === 0) throw badArguments("config unset takes one or more setting names");
  const { client, call } = await session();
  await withUnsupportedMessage(
    call((options) => client.cluster.changeSettings({ unset }, options)),
    SETTINGS_UNSUPPORTED,
  );
  return textListing(
    unset.map((name) => `${name}: each member goes by its own flag`),
    { unset },
  );
};
