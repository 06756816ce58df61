import type { Command } from "../../command.ts";
import { prefixRange } from "../../input/key-range.ts";
import { PinnedReader } from "../../keyspace/pages.ts";
import { textListing } from "../../report.ts";
import { optionalPrefix } from "../shared/arguments.ts";

export const count: Command = async ({ args, session }) => {
  const range = prefixRange(optionalPrefix("count", args));
  const reader = new PinnedReader(await session());
  const keys = await reader.count(range);
  return textListing([String(keys)], { revision: reader.revision, keys });
};
