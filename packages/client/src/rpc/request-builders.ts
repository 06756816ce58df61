/** The builders of `@kvorum/proto`, with checks of the arguments that they would drop or misread. */
import * as proto from "@kvorum/proto";
import { argumentError, checkBytes, hasFields } from "../transport/check-argument.ts";
import { checkRequest } from "./check-request.ts";

/** A range operation. It sees earlier writes of the same transaction. */
export function getOp(
  target: proto.KeyTarget,
  options?: Omit<proto.RangeInput, "key" | "rangeEnd">,
): proto.RequestOp {
  checkRequest(proto.RangeRequest, withTarget(options, target));
  return proto.getOp(target, options);
}

/** A transaction may write each key only once. */
export function putOp(
  key: proto.Bytes,
  value: proto.Bytes,
  options?: Omit<proto.PutInput, "key" | "value">,
): proto.RequestOp {
  if (options !== undefined && !hasFields(options))
    throw argumentError("options", "{ lease }", options);
  checkRequest(proto.PutRequest, { ...options, key, value });
  return proto.putOp(key, value, options);
}

export function deleteOp(
  target: proto.KeyTarget,
  options?: Omit<proto.DeleteRangeInput, "key" | "rangeEnd">,
): proto.RequestOp {
  checkRequest(proto.DeleteRangeRequest, withTarget(options, target));
  return proto.deleteOp(target, options);
}

/** The keys that begin with `prefix`; all keys for "". */
export function prefixRange(prefix: proto.Bytes): proto.KeyRange {
  checkBytes("prefix", prefix);
  return proto.prefixRange(prefix);
}

/** Checks a key, or a range such as `prefixRange("a/")`. */
export function checkTarget(target: unknown): void {
  checkRequest(proto.DeleteRangeRequest, withTarget(undefined, target));
}

/** An extra field such as `prefix` is harmless if the target already is a range. */
function withTarget(options: object | undefined, target: unknown): object {
  if (options !== undefined && !hasFields(options))
    throw argumentError("options", "an object", options);
  return { ...options, ...(hasFields(target) ? target : { key: target }) };
}
