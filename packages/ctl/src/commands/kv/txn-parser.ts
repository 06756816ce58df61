/**
 * Parses the comparisons of `txn`, such as `mod("key") > "0"`. The key and the operand are quoted as in Go,
 * even when the operand is a number.
 */
import { Compare, Compare_CompareResult, Compare_CompareTarget } from "@kvorum/proto";
import { parseInt64, quote, toBytes, toSafeNumber, unquotePrefix } from "@kvorum/proto/go";
import { CtlError, invalidInput } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { parseAnyLeaseId } from "../../input/ids.ts";

const OPERATORS: Readonly<Record<string, number>> = {
  "=": Compare_CompareResult.EQUAL,
  "!=": Compare_CompareResult.NOT_EQUAL,
  ">": Compare_CompareResult.GREATER,
  "<": Compare_CompareResult.LESS,
};

const SYNTAX_HINT =
  'a comparison has the form value("KEY") = "TEXT", with the quotes and spaces, and tests value, version, ' +
  "create, mod or lease; if there is none, start with an empty line";

const SPACE = /^[ \t\r\v\f]+/;

/** Reads `"key") operator "operand"` as Go's Sscanf does with the format `%q) %s %q`. `rest` is undefined if that fails. */
function scanComparison(text: string): {
  key?: string;
  operator?: string;
  operand?: string;
  rest?: string;
} {
  const start = text.replace(SPACE, "");
  const key = unquotePrefix(start);
  if (key === undefined) return {};
  const [, operator, last = ""] =
    /^\)[ \t\r\v\f]+(\S+)[ \t\r\v\f]*(.*)/s.exec(start.slice(key.end)) ?? [];
  if (operator === undefined) return { key: key.value };
  const operand = unquotePrefix(last);
  if (operand === undefined) return { key: key.value, operator };
  return { key: key.value, operator, operand: operand.value, rest: last.slice(operand.end).trim() };
}

function parseNumber(operand: string, line: string): number {
  const parsed = parseInt64(operand, 10);
  if (parsed.error !== undefined) throw invalidInput(`invalid txn compare request: ${line}`);
  return toSafeNumber(parsed.value);
}

/** Returns the target-specific fields of the comparison, or undefined for an unknown target. */
function parseTarget(target: string, operand: string, line: string): Partial<Compare> | undefined {
  switch (target) {
    case "ver":
    case "version":
      return { target: Compare_CompareTarget.VERSION, version: parseNumber(operand, line) };
    case "c":
    case "create":
      return { target: Compare_CompareTarget.CREATE, createRevision: parseNumber(operand, line) };
    case "m":
    case "mod":
      return { target: Compare_CompareTarget.MOD, modRevision: parseNumber(operand, line) };
    case "val":
    case "value":
      return { target: Compare_CompareTarget.VALUE, value: toBytes(operand) };
    case "lease": {
      const lease = parseAnyLeaseId(operand).value;
      if (lease === undefined) throw invalidInput(`invalid txn compare request: ${line}`);
      return { target: Compare_CompareTarget.LEASE, lease };
    }
    default:
      return undefined;
  }
}

/** Parses one comparison. Throws an invalid-input error with etcdctl's message. */
export function parseCompare(line: string): Compare {
  const paren = line.indexOf("(");
  if (paren < 0) throw invalidInput(`malformed comparison: ${line}`, SYNTAX_HINT);
  const target = line.slice(0, paren);
  const { key = "", operator = "", operand = "", rest } = scanComparison(line.slice(paren + 1));
  if (rest === undefined) {
    const got = `${target}(${quote(key)}) ${operator} ${quote(operand)}`;
    throw invalidInput(`malformed comparison: ${line}; got ${got}`, SYNTAX_HINT);
  }
  const targetFields = parseTarget(target, operand, line);
  if (targetFields === undefined) {
    throw invalidInput(`malformed comparison: ${line} (unknown target ${target})`, SYNTAX_HINT);
  }
  const result = OPERATORS[operator];
  if (result === undefined) {
    const hint = `use =, !=, < or > in place of ${quote(operator)}`;
    throw new CtlError(ExitCode.badConnection, "Unknown result op", { hint });
  }
  if (rest !== "") {
    throw invalidInput(
      `nothing was run, because text follows the comparison of ${quote(key)}; write each comparison on a line of its own`,
    );
  }
  return Compare.create({ ...targetFields, result, key: toBytes(key) });
}
