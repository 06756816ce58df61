import { toRangeFields, unpooled, WatchCreateRequest, type WatchInput } from "@kvorum/proto";
import { checkOption, hasFields } from "../transport/check-argument.ts";
import { checkTypes } from "./check-request.ts";
import type { KeyPrefix } from "./key-prefix.ts";

/** The key that servers watch when a request's key is empty. */
const FIRST_KEY: Uint8Array = Uint8Array.of(0);
const USAGE = 'use watch({ key: "name" }) or watch(prefixRange("name/"))';
const OPTION_NAMES: ReadonlySet<string> = new Set([
  ...Object.keys(WatchCreateRequest.create()),
  ..."after endpoint hasLeader parent reportsResume signal timeoutMs withoutToken".split(" "),
]);

/** Throws a TypeError for options that would watch other keys than they appear to. */
export function checkWatchOptions(options: unknown): void {
  if (!hasFields(options)) throw new TypeError(`watch takes an object of options; ${USAGE}`);
  checkTypes(WatchCreateRequest, options);
  const { key, rangeEnd, prefix } = options;
  for (const name of ["signal", "timeoutMs", "hasLeader"]) checkOption(name, options[name]);
  if (rangeEnd !== undefined) return;
  const unknown = Object.keys(options).find((name) =>
    key === undefined ? !OPTION_NAMES.has(name) : name === "prefix" && prefix === true,
  );
  if (unknown !== undefined) throw new TypeError(`watch has no option "${unknown}"; ${USAGE}`);
}

/** Returns a copy, which the caller's later changes do not affect. */
export function toWatchRequest(
  input: WatchInput & { readonly after?: { readonly revision: number } | undefined },
  prefix: KeyPrefix,
): WatchCreateRequest {
  const { key, rangeEnd } = toRangeFields(input);
  const range = prefix.add({ key: key.length === 0 ? FIRST_KEY : key, rangeEnd });
  const startRevision = input.startRevision ?? (input.after?.revision ?? -1) + 1;
  const request = WatchCreateRequest.create({ ...input, ...range, startRevision });
  return WatchCreateRequest.decode(unpooled(WatchCreateRequest.encode(request)));
}
