import { type Compare, RequestOp, TxnRequest } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments, invalidInput } from "../../ctl-error.ts";
import {
  type CommandSpec,
  defineCommand,
  leafCommand,
  localFlags,
} from "../../grammar/command-spec.ts";
import { countExtraArguments } from "../../grammar/extra-arguments.ts";
import { findCommand } from "../../grammar/find-command.ts";
import { toFlagValues, scanArguments } from "../../grammar/scan-arguments.ts";
import { formatUsage } from "../../grammar/help-text.ts";
import { markLineBreaks } from "../../io/escape.ts";
import type { Io } from "../../io/io.ts";
import type { StdinLines } from "../../io/stdin-lines.ts";
import { argify, hasOpenQuote } from "../../input/argify.ts";
import { checkUnquotedRange } from "../../input/range-mistake.ts";
import { findUnread, sharedLines } from "../../io/shared-lines.ts";
import { type Warn, warnOfIgnored } from "../shared/arguments.ts";
import { parseCompare } from "./txn-parser.ts";
import { buildDeleteRequest } from "./del.ts";
import { buildRangeRequest } from "./get.ts";
import { buildPutRequest } from "./put.ts";

const UNSUPPORTED_FLAGS: ReadonlyMap<string, string> = new Map([
  ["at", "get in a transaction takes --rev, not --at"],
  ["glob", "get in a transaction takes --prefix, not --glob"],
  ["ttl", "put in a transaction takes --lease, not --ttl; grant the lease first"],
]);

/** Returns the commands allowed in a transaction, without Kvorum's own flags. Some stay for their specific errors. */
function txnCommandSpec({ commands = [], isDropIn = false }: CommandSpec): CommandSpec {
  const operations = ["put", "get", "del"]
    .flatMap((name) => commands.filter((spec) => spec.name === name))
    .map(({ flags = [], ...spec }) => ({
      ...spec,
      flags: flags.filter(
        ({ name, extension }) => UNSUPPORTED_FLAGS.has(name) || extension !== true,
      ),
    }));
  return defineCommand({ use: "", short: "", isDropIn, commands: operations });
}

/** `missing` names the empty lines that are still due. `mayEnd` decides whether EOF can replace this block's. */
async function readBlock<T>(
  lines: StdinLines,
  parse: (line: string) => T | Promise<T>,
  missing: string,
  mayEnd: (parsed: readonly T[]) => boolean = () => false,
): Promise<T[]> {
  const parsed: T[] = [];
  for (;;) {
    const line = await lines.next();
    if (line === undefined) {
      const isLineCut = (await lines.readLineOrRemainder()).trim() !== "";
      if (!isLineCut && mayEnd(parsed)) return parsed;
      throw invalidInput(
        "EOF",
        `nothing was run, because the input may be cut short: ${isLineCut ? "end its last line, and " : ""}add ${missing}`,
      );
    }
    const text = line.trim();
    if (text === "") return parsed;
    parsed.push(await parse(text));
  }
}

async function parseOperation(
  line: string,
  operations: CommandSpec,
  io: Io,
  warn: Warn,
): Promise<RequestOp> {
  if (hasOpenQuote(line)) {
    throw invalidInput("nothing was run, because a quote is not closed; close it on the same line");
  }
  const words = argify(line);
  if (words.length < 2) throw invalidInput(`invalid txn compare request: ${line}`);
  const found = findCommand(operations, words);
  const scanned = scanArguments(localFlags(found.path), found.args);
  if (scanned.error !== undefined && found.error === undefined) {
    io.err(markLineBreaks(`${formatUsage(found.path)}\n`));
  }
  if (found.error !== undefined || scanned.error !== undefined || found.path.length < 2) {
    throw invalidInput(
      `invalid txn request: ${line}`,
      "a request is a get, put or del command; comparisons go before the first empty line",
    );
  }
  const flags = toFlagValues(localFlags(found.path), scanned);
  for (const [name, message] of UNSUPPORTED_FLAGS)
    if (flags.changed(name)) throw invalidInput(message);
  const { args } = scanned;
  const command = leafCommand(found.path);
  // The writes reject extra arguments.
  if (command.name === "get" && countExtraArguments(command, scanned) > 0) {
    warn("a get in the txn has extra arguments, which are ignored; quote text that has spaces");
  }
  switch (found.path[1]?.name) {
    case "put": {
      const emptyInput = (): Promise<Uint8Array> => Promise.resolve(Buffer.alloc(0));
      return RequestOp.create({ requestPut: await buildPutRequest(args, flags, emptyInput) });
    }
    case "get":
      return RequestOp.create({ requestRange: buildRangeRequest(args, flags) });
    default:
      if (!flags.bool("range")) checkUnquotedRange(args, line.split(/[ \t]+/));
      return RequestOp.create({ requestDeleteRange: await buildDeleteRequest(args, flags, io) });
  }
}

export const txn: Command = async ({ args, flags, io, path, session }) => {
  if (args.length !== 0) throw badArguments("txn command does not accept argument");
  const { client, call } = await session();
  const lines = sharedLines(io);
  const warn = warnOfIgnored({ io, path });
  const prompt = (text: string): void => {
    if (flags.bool("interactive")) io.out(`${text}\n`);
  };
  const operations = txnCommandSpec(path[0]);
  const parseLine = (line: string): Promise<RequestOp> =>
    parseOperation(line, operations, io, warn);
  prompt("compares:");
  const compare: Compare[] = await readBlock(
    lines,
    parseCompare,
    "an empty line after the comparisons, and one after each of the two blocks of requests",
  );
  prompt("success requests (get, put, del):");
  const success = await readBlock(
    lines,
    parseLine,
    "an empty line after the success requests, and one after the failure requests, even if there are none",
  );
  prompt("failure requests (get, put, del):");
  // A truncated input must not apply some of a block's writes, and Ctrl-D at a prompt cancels.
  const mayEnd = (requests: readonly RequestOp[]): boolean =>
    !flags.bool("interactive") &&
    !io.stdinIsTerminal &&
    (requests.length > 0 || compare.length === 0) &&
    requests.every(({ requestRange }) => requestRange !== undefined);
  const failure = await readBlock(
    lines,
    parseLine,
    "an empty line after the failure requests, even if there are none",
    mayEnd,
  );
  if ((await findUnread(io)) !== undefined) {
    throw invalidInput(
      "nothing was run, because text follows the txn's third empty line; each empty line ends a block, so remove the spare one",
    );
  }
  const request = TxnRequest.create({ compare, success, failure });
  const response = await call((options) => client.kv.txn(request, options));
  return { kind: "txn", response };
};
