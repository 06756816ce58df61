/** `config set` and `config unset`: change cluster-wide settings. */
import { toGoDuration } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments } from "../shared/arguments.ts";
import { answerOfKvorum } from "../shared/kvorum-rpc.ts";

export const NO_SETTINGS =
  "this server does not support cluster-wide settings: set the flag on each member; Kvorum supports them since 0.2.0";

export const configSet: Command = async ({ args, session }) => {
  if (args.length === 0 || args.length % 2 !== 0) {
    throw badArguments("config set takes names and values, such as quota-backend-bytes 8GiB");
  }
  const pairs = Array.from({ length: args.length / 2 }, (_, at) => {
    return [args[2 * at] ?? "", args[2 * at + 1] ?? ""] as const;
  });
  const set = Object.fromEntries(pairs);
  const twice = pairs.find(([name, value]) => set[name] !== value);
  if (twice !== undefined) throw badArguments(`${twice[0]} is given two different values`);
  // The member may run an older release that does not parse day and week units.
  const sent = Object.fromEntries(
    pairs.map(([name, value]) => [name, name.endsWith("-retention") ? toGoDuration(value) : value]),
  );
  const { client, call } = await session();
  await answerOfKvorum(
    call((options) => client.cluster.changeSettings({ set: sent }, options)),
    NO_SETTINGS,
  );
  return {
    kind: "listing",
    lines: () => pairs.map(([name, value]) => `${name} is ${value} for all members`),
    json: () => ({ set }),
  };
};

export const configUnset: Command = async ({ args: unset, session }) => {
  if (unset.length === 0) throw badArguments("config unset takes one or more setting names");
  const { client, call } = await session();
  await answerOfKvorum(
    call((options) => client.cluster.changeSettings({ unset }, options)),
    NO_SETTINGS,
  );
  return {
    kind: "listing",
    lines: () => unset.map((name) => `${name}: each member goes by its own flag`),
    json: () => ({ unset }),
  };
};
