/** Tells the user how to find out whether a write was applied. */
import type { CallError } from "@kvorum/client";
import { Auth, KV, prefixEnd } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { type Step, step } from "./step.ts";
import { type CommandName, kvorumctl } from "./suggested-command.ts";

/** The checks that take no argument, by the write's gRPC path. */
const CHECKS: readonly (readonly [RegExp, CommandName])[] = [
  [/\.Lease\//, "lease list"],
  [/\.(Cluster|Replicas)\//, "member list"],
  [/\.Auth\//, "auth status"],
  [/\/Alarm$/, "alarm list"],
  [/\.Settings\//, "config list"],
  [/Traffic\/Limit/, "limit list"],
  [/Traffic\/Protection/, "protect list"],
  [/\.Certificates\//, "cert status"],
  [/\.Backup\//, "backup status"],
];

const isZeroByte = (key: Uint8Array): boolean => key.length === 1 && key[0] === 0;

/** A range over all keys starts at a zero byte, which no argument can contain. */
const toArgument = (key: Uint8Array): string => (isZeroByte(key) ? "" : fromBytes(key));

function checkRange(key: Uint8Array, end: Uint8Array): Step {
  const start = toArgument(key);
  const flags = { "keys-only": true, limit: 1 };
  if (isZeroByte(end)) return kvorumctl("get", [start], { "from-key": true, ...flags });
  if (Buffer.compare(end, prefixEnd(key)) === 0) return kvorumctl("count", [start]);
  return kvorumctl("get", [start, fromBytes(end)], flags);
}

function chooseCheck({ method, target = {} }: CallError): Step {
  const { key = Buffer.from("KEY"), rangeEnd, name = "NAME", id, revision = 0 } = target;
  if (method === KV.compact.path) {
    const get = kvorumctl("get", ["/"], { rev: Math.max(1, revision - 1) });
    return step`a read that fails after the compaction: ${get}`;
  }
  if (method.includes(".KV/")) {
    if (rangeEnd === undefined) return kvorumctl("get", [fromBytes(key)]);
    return step`a read, which waits until a large deletion has finished: ${checkRange(key, rangeEnd)}`;
  }
  if (method.includes(".History/"))
    return kvorumctl("history", [toArgument(key)], { prefix: rangeEnd !== undefined });
  if (method.includes(".Lease/") && id !== undefined)
    return kvorumctl("lease timetolive", [id.toString(16)]);
  if (method.includes("Auth/User")) return kvorumctl("user get", [name]);
  if (method.includes("Auth/Role")) return kvorumctl("role get", [name]);
  return kvorumctl(CHECKS.find(([pattern]) => pattern.test(method))?.[1] ?? "status");
}

export function adviseOnOutcome(error: CallError): string {
  return error.method === Auth.userChangePassword.path
    ? "the password may be the new one, so try both at the next login"
    : `check with ${String(chooseCheck(error))}`;
}
