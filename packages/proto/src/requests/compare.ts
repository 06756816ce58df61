/** The conditions of a transaction. */
import { Compare, Compare_CompareResult, Compare_CompareTarget } from "../gen/rpc.ts";
import { type Bytes, toBytes } from "./bytes.ts";
import { type KeyTarget, toKeyRange } from "./key-range.ts";

export type CompareOperator = "=" | "==" | "===" | "!=" | "!==" | ">" | "<";

/** The properties of a key that can be compared, with the types of their operands. */
export interface CompareFields {
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly value: Bytes;
  readonly lease: bigint;
}

const RESULTS: Readonly<Record<CompareOperator, Compare_CompareResult>> = {
  "=": Compare_CompareResult.EQUAL,
  "==": Compare_CompareResult.EQUAL,
  "===": Compare_CompareResult.EQUAL,
  "!=": Compare_CompareResult.NOT_EQUAL,
  "!==": Compare_CompareResult.NOT_EQUAL,
  ">": Compare_CompareResult.GREATER,
  "<": Compare_CompareResult.LESS,
};

const TARGETS: Readonly<Record<keyof CompareFields, Compare_CompareTarget>> = {
  version: Compare_CompareTarget.VERSION,
  createRevision: Compare_CompareTarget.CREATE,
  modRevision: Compare_CompareTarget.MOD,
  value: Compare_CompareTarget.VALUE,
  lease: Compare_CompareTarget.LEASE,
};

/**
 * A condition that holds when the comparison is true for the key, or for every key in the range. A key that
 * does not exist has version, revisions and lease 0. Comparisons of its value are always false.
 */
export function compare<Field extends keyof CompareFields>(
  target: KeyTarget,
  field: Field,
  operator: CompareOperator,
  operand: CompareFields[Field],
): Compare {
  // The protocol's defaults would turn an unknown name into a comparison of the version for equality.
  if (!Object.hasOwn(RESULTS, operator))
    throw new TypeError(`compare takes =, !=, > or <, got ${operator}`);
  if (!Object.hasOwn(TARGETS, field))
    throw new TypeError(`compare takes ${Object.keys(TARGETS).join(", ")}, got ${field}`);
  const isText = typeof operand === "string";
  return Compare.create({
    ...toKeyRange(target),
    target: TARGETS[field],
    result: RESULTS[operator],
    [field]: isText ? toBytes(operand) : operand,
  });
}

/** Holds if the key exists, or if the range contains at least one key. */
export function keyExists(target: KeyTarget): Compare {
  return compare(target, "createRevision", "!=", 0);
}

/** Holds if the key does not exist, or if the range is empty. */
export function keyMissing(target: KeyTarget): Compare {
  return compare(target, "createRevision", "=", 0);
}
