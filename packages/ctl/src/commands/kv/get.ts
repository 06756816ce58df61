import {
  type KeyValue,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
} from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import {
  fromKeyRange,
  type KeyRange,
  singleKeyRange,
  rangeBetween,
  prefixRange,
} from "../../input/key-range.ts";
import {
  badArguments,
  isSerializable,
  TOO_MANY_ARGUMENTS,
  PREFIX_FROM_KEY_CONFLICT,
} from "../shared/arguments.ts";

const SORT_ORDERS: Readonly<Record<string, number>> = {
  "": RangeRequest_SortOrder.NONE,
  ASCEND: RangeRequest_SortOrder.ASCEND,
  DESCEND: RangeRequest_SortOrder.DESCEND,
};
const SORT_TARGETS: Readonly<Record<string, number>> = {
  "": RangeRequest_SortTarget.KEY,
  CREATE: RangeRequest_SortTarget.CREATE,
  KEY: RangeRequest_SortTarget.KEY,
  MODIFY: RangeRequest_SortTarget.MOD,
  VALUE: RangeRequest_SortTarget.VALUE,
  VERSION: RangeRequest_SortTarget.VERSION,
};

function badFeature(message: string): CtlError {
  return new CtlError(ExitCode.badFeature, message);
}

function parseKeyRange(args: readonly string[], flags: FlagValues): KeyRange {
  const [key = "", end] = args;
  const [prefix, from] = [flags.bool("prefix"), flags.bool("from-key")];
  if (end !== undefined && (prefix || from)) throw badArguments(TOO_MANY_ARGUMENTS);
  if (prefix) return prefixRange(key);
  if (from) return fromKeyRange(key);
  return end === undefined ? singleKeyRange(key) : rangeBetween(key, end);
}

/**
 * Omits the sort order for an ascending sort by key. The store already returns keys in that order, and an explicit
 * order makes it sort them again.
 */
function parseSortFlags(flags: FlagValues): Pick<RangeRequest, "sortOrder" | "sortTarget"> {
  const order = flags.string("order");
  const sortOrder = SORT_ORDERS[order.toUpperCase()];
  if (sortOrder === undefined) throw badFeature(`bad sort order ${order}`);
  const target = flags.string("sort-by");
  const sortTarget = SORT_TARGETS[target.toUpperCase()];
  if (sortTarget === undefined) throw badFeature(`bad sort target ${target}`);
  const isStoreOrder =
    sortTarget === RangeRequest_SortTarget.KEY && sortOrder === RangeRequest_SortOrder.ASCEND;
  return { sortTarget, sortOrder: isStoreOrder ? RangeRequest_SortOrder.NONE : sortOrder };
}

/** A bound of 0 or less means no bound. */
function revisionBounds(flags: FlagValues, minName: string, maxName: string): [number, number] {
  const min = flags.number(minName);
  const max = flags.number(maxName);
  if (max > 0 && min > max) {
    const names = minName === "min-mod-rev" ? "ModRev" : "CreateRev";
    throw badFeature(`getMin${names}(=${min}) > getMax${names}(=${max})`);
  }
  return [Math.max(min, 0), Math.max(max, 0)];
}

/** Builds the request for `get`, on the command line or in a transaction. */
export function buildRangeRequest(args: readonly string[], flags: FlagValues): RangeRequest {
  if (args.length === 0) {
    throw badArguments(
      "get command needs one argument as key and an optional argument as range_end",
    );
  }
  if (flags.bool("prefix") && flags.bool("from-key")) throw badArguments(PREFIX_FROM_KEY_CONFLICT);
  const [keysOnly, countOnly] = [flags.bool("keys-only"), flags.bool("count-only")];
  if (keysOnly && countOnly) {
    throw badArguments(
      "`--keys-only` and `--count-only` cannot be set at the same time, choose one",
    );
  }
  const serializable = isSerializable(flags.string("consistency"));
  const range = parseKeyRange(args, flags);
  const order = parseSortFlags(flags);
  const [minCreateRevision, maxCreateRevision] = revisionBounds(
    flags,
    "min-create-rev",
    "max-create-rev",
  );
  const [minModRevision, maxModRevision] = revisionBounds(flags, "min-mod-rev", "max-mod-rev");
  return RangeRequest.create({
    ...range,
    ...order,
    serializable,
    keysOnly,
    countOnly,
    limit: flags.number("limit"),
    revision: Math.max(flags.number("rev"), 0),
    minCreateRevision,
    maxCreateRevision,
    minModRevision,
    maxModRevision,
  });
}

function requestedParts({ countOnly, keysOnly }: RangeRequest): "pairs" | "keys" | "count" {
  if (countOnly) return "count";
  return keysOnly ? "keys" : "pairs";
}

/** Merges the chunks of a stream. The last chunk carries all fields except the pairs. */
async function mergeChunks(chunks: AsyncIterable<RangeResponse>): Promise<RangeResponse> {
  let last = RangeResponse.create();
  const kvs: KeyValue[] = [];
  for await (const chunk of chunks) {
    for (const pair of chunk.kvs) kvs.push(pair);
    last = chunk;
  }
  return { ...last, kvs };
}

export const get: Command = async (context) => {
  const { args, flags, session } = context;
  const request = buildRangeRequest(args, flags);
  const isHistorical = flags.changed("at");
  if (isHistorical && flags.changed("rev")) {
    throw badArguments("--at and --rev are mutually exclusive");
  }
  const { client, call, printer } = await session();
  const read = (query: RangeRequest): Promise<RangeResponse> =>
    call((options) =>
      flags.bool("stream")
        ? mergeChunks(client.kv.rangeStream(query, options))
        : client.kv.range(query, options),
    );
  const response = !isHistorical
    ? await read(request)
    : await (await import("./read-at.ts")).readAt(context, request, read);
  const isStructured = printer.isStructured === true;
  if (flags.bool("count-only") && printer.format !== "fields" && !isStructured) {
    throw badArguments("--count-only is only for `--write-out=fields`");
  }
  const valueOnly = flags.bool("print-value-only");
  if (valueOnly && printer.format !== "simple") {
    throw badArguments("print-value-only is only for `--write-out=simple`");
  }
  return { kind: "get", response, valueOnly, holds: requestedParts(request) };
};
