/**
 * Parses the comparisons of `txn`, such as `mod("key") > "0"`. The key and the operand are quoted as in Go,
 * even when the operand is a number.
 */
import { Compare, Compare_CompareResult, Compare_CompareTarget } from "@kvorum/proto";
import { parseInt64, quote, toBytes, toSafeNumber, unquotePrefix } from "@kvorum/proto/go";
import { CtlError } from "../../ctl-error.ts";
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

interface ScannedComparison {
  key: string;
  operator: string;
  operand: string;
  /** How many of key, operator and operand were parsed. */
  count: number;
  /** The text after the operand. */
  rest: string;
}

const trimLeadingSpace = (text: string): string => text.replace(/^[ \t\r\v\f]+/, "");

/** Reads `"key") operator "operand"` as Go's Sscanf does with the format `%q) %s %q`. */
function scanComparison(text: string): ScannedComparison {
  const scanned: ScannedComparison = { key: "", operator: "", operand: "", count: 0, rest: "" };
  const start = trimLeadingSpace(text);
  const key = unquotePrefix(start);
  if (key === undefined) return scanned;
  scanned.key = key.value;
  scanned.count = 1;
  const rest = start.slice(key.end);
  const operator = /^\)[ \t\r\v\f]+(\S+)/.exec(rest);
  if (operator === null) return scanned;
  scanned.operator = operator[1] ?? "";
  scanned.count = 2;
  const last = trimLeadingSpace(rest.slice(operator[0].length));
  const operand = unquotePrefix(last);
  if (operand === undefined) return scanned;
  scanned.operand = operand.value;
  scanned.count = 3;
  scanned.rest = last.slice(operand.end).trim();
  return scanned;
}

export function invalidInput(message: string, hint?: string): CtlError {
  return new CtlError(ExitCode.invalidInput, message, { hint });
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
export function parseCompare(line: string, warn?: (text: string) => void): Compare {
  const paren = line.indexOf("(");
  if (paren < 0) throw invalidInput(`malformed comparison: ${line}`, SYNTAX_HINT);
  const target = line.slice(0, paren);
  const scanned = scanComparison(line.slice(paren + 1));
  if (scanned.count < 3) {
    const { key, operator, operand } = scanned;
    const got = `${target}(${quote(key)}) ${operator} ${quote(operand)}`;
    throw invalidInput(`malformed comparison: ${line}; got ${got}`, SYNTAX_HINT);
  }
  const targetFields = parseTarget(target, scanned.operand, line);
  if (targetFields === undefined) {
    throw invalidInput(`malformed comparison: ${line} (unknown target ${target})`, SYNTAX_HINT);
  }
  const result = OPERATORS[scanned.operator];
  if (result === undefined) {
    const hint = `use =, !=, < or > in place of ${quote(scanned.operator)}`;
    throw new CtlError(ExitCode.badConnection, "Unknown result op", { hint });
  }
  if (scanned.rest !== "") {
    warn?.(
      `the text after the comparison of ${quote(scanned.key)} is ignored; write each comparison on a line of its own`,
    );
  }
  return Compare.create({ ...targetFields, result, key: toBytes(scanned.key) });
}
