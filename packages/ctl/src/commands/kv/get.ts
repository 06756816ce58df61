import {
  type KeyValue,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
  toBuffer,
} from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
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
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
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

async function readCluster(context: CommandContext, request: RangeRequest): Promise<RangeResponse> {
  const { flags, session } = context;
  const store = await session();
  const { client, call } = store;
  const read = (query: RangeRequest): Promise<RangeResponse> =>
    call((options) =>
      flags.bool("stream")
        ? mergeChunks(client.kv.rangeStream(query, options))
        : client.kv.range(query, options),
    ).catch(async (error: unknown) => {
      if (query.rangeEnd.length === 0 || flags.changed("command-timeout")) throw error;
      return (await import("./read-in-pages.ts")).readInPages(store, query, error);
    });
  return flags.changed("at")
    ? (await import("./read-at.ts")).readAt(context, request, read)
    : read(request);
}

function checkFlags(flags: FlagValues): void {
  const sources = ["at", "rev", "snapshot"].filter((name) => flags.changed(name));
  if (sources.length > 1) {
    throw badArguments(`--${sources[0]} and --${sources[1]} are mutually exclusive`);
  }
  if (flags.changed("snapshot") && flags.string("snapshot") === "") {
    throw badArguments("--snapshot is empty; give it a file or omit it");
  }
  const withoutValues = ["keys-only", "count-only"].find((name) => flags.bool(name));
  if (flags.bool("decode") && withoutValues !== undefined) {
    throw badArguments(`--decode and --${withoutValues} are mutually exclusive`);
  }
}

const isKubernetesProtobuf = ({ value }: KeyValue): boolean =>
  toBuffer(value).toString("latin1", 0, 4) === "k8s\0";

export const get: Command = async (context) => {
  const { args, flags, io, path, print, session } = context;
  const request = buildRangeRequest(args, flags);
  checkFlags(flags);
  const file = flags.string("snapshot");
  const printer = file === "" ? (await session()).printer : await choosePrinter(path, flags);
  const { format } = printer;
  const decoder = await chooseDecoder(flags, { format, isDefault: false, hasEtcdctlJson: true });
  const response =
    file === ""
      ? await readCluster(context, request)
      : await (await import("./read-snapshot.ts")).readSnapshot(io, file, request);
  const isStructured = printer.isStructured === true;
  if (flags.bool("count-only") && format !== "fields" && !isStructured) {
    throw badArguments("--count-only is only for `--write-out=fields`");
  }
  const valueOnly = flags.bool("print-value-only");
  if (valueOnly && format !== "simple") {
    throw badArguments("print-value-only is only for `--write-out=simple`");
  }
  const report = { kind: "get", response, valueOnly, holds: requestedParts(request) } as const;
  if (decoder !== undefined) {
    await (await import("./print-decoded.ts")).printDecoded(context, report, decoder, format);
    return undefined;
  }
  await print(report);
  const isInteractive = io.stdoutIsTerminal && io.stderrIsTTY && !flags.changed("decode");
  if (isInteractive && response.kvs.some(isKubernetesProtobuf)) {
    io.err("Add --decode to show Kubernetes objects as kubectl does.\n");
  }
  return undefined;
};
