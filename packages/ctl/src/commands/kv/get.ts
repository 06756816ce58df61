import {
  type KeyValue,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RangeResponse,
  toBuffer,
} from "@kvorum/proto";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments, badFeature } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import type { Printer } from "../../printers/printer.ts";
import type { ReportOf } from "../../report.ts";
import { chooseDecoder } from "../../session/choose-decoder.ts";
import { choosePrinter } from "../../session/choose-printer.ts";
import { isSerializable, parseKeyRange, PREFIX_FROM_KEY_CONFLICT } from "../shared/arguments.ts";
import type { GlobSelection } from "./glob/glob-selection.ts";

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

async function readCluster(context: CommandContext, query: RangeRequest): Promise<RangeResponse> {
  const { flags, session } = context;
  const store = await session();
  const { client, call } = store;
  return call((options) =>
    flags.bool("stream")
      ? mergeChunks(client.kv.rangeStream(query, options))
      : client.kv.range(query, options),
  ).catch(async (error: unknown) => {
    if (query.rangeEnd.length === 0 || flags.changed("command-timeout")) throw error;
    return (await import("./read-in-pages.ts")).readInPages(store, query, error);
  });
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

async function chooseOutput({ flags, path, session }: CommandContext) {
  const printer = flags.changed("snapshot")
    ? await choosePrinter(path, flags)
    : (await session()).printer;
  const { format } = printer;
  const decoder = await chooseDecoder(flags, { format, isDefault: false, hasEtcdctlJson: true });
  return { printer, decoder };
}

function checkFormat(flags: FlagValues, { format, isStructured }: Printer): void {
  if (flags.bool("count-only") && format !== "fields" && isStructured !== true) {
    throw badArguments("--count-only is only for `--write-out=fields`");
  }
  if (flags.bool("print-value-only") && format !== "simple") {
    throw badArguments("print-value-only is only for `--write-out=simple`");
  }
}

async function readReport(
  context: CommandContext,
  request: RangeRequest,
  selection?: GlobSelection,
): Promise<ReportOf<"get">> {
  const { flags, io, session } = context;
  const read = async (query: RangeRequest): Promise<RangeResponse> =>
    selection ? selection.read(await session(), query.revision) : readCluster(context, query);
  let response: RangeResponse;
  if (flags.changed("snapshot")) {
    const { readSnapshot } = await import("./read-snapshot.ts");
    response = await readSnapshot(
      { io, flags },
      flags.string("snapshot"),
      request,
      selection?.select,
    );
  } else if (flags.changed("at")) {
    const { readAt } = await import("./read-at.ts");
    response = await readAt(context, request, read, selection?.select);
  } else response = await read(request);
  return {
    kind: "get",
    response,
    valueOnly: flags.bool("print-value-only"),
    holds: requestedParts(request),
  };
}

async function getMatching(context: CommandContext): Promise<undefined> {
  const { args, flags } = context;
  const { KeyGlob } = await import("../../input/key-glob.ts");
  const { GlobSelection } = await import("./glob/glob-selection.ts");
  const { printSelection } = await import("./glob/print-selection.ts");
  const glob = new KeyGlob(flags.string("glob"));
  const given = buildRangeRequest(args.length > 0 ? args : [""], flags);
  const request = { ...given, ...glob.narrow(args.length > 0 ? given : undefined) };
  checkFlags(flags);
  const output = await chooseOutput(context);
  checkFormat(flags, output.printer);
  const format = flags.string("output") || output.printer.format;
  const printsCount = ["json", "yaml", "fields", "protobuf"].includes(format);
  await using selection = new GlobSelection(glob, request, printsCount);
  await printSelection(context, selection, await readReport(context, request, selection), output);
}

export const get: Command = async (context) => {
  const { args, flags, io, print } = context;
  if (flags.changed("glob")) return getMatching(context);
  const request = buildRangeRequest(args, flags);
  checkFlags(flags);
  const { printer, decoder } = await chooseOutput(context);
  const report = await readReport(context, request);
  checkFormat(flags, printer);
  if (decoder !== undefined) {
    await (await import("./print-decoded.ts")).printDecoded(
      context,
      report,
      decoder,
      printer.format,
    );
    return undefined;
  }
  await print(report);
  const isInteractive = io.stdoutIsTerminal && io.stderrIsTTY && !flags.changed("decode");
  if (isInteractive && report.response.kvs.some(isKubernetesProtobuf)) {
    io.err("Add --decode to show Kubernetes objects as kubectl does.\n");
  }
  return undefined;
};
