import { toRangeFields, unpooled, WatchCreateRequest, type WatchInput } from "@kvorum/proto";
import { checkNumber, hasFields } from "../transport/check-argument.ts";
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
  const { key, rangeEnd, prefix } = options;
  if (rangeEnd !== undefined) return;
  const unknown = Object.keys(options).find((name) =>
    key === undefined ? !OPTION_NAMES.has(name) : name === "prefix" && prefix === true,
  );
  if (unknown !== undefined) throw new TypeError(`watch has no option "${unknown}"; ${USAGE}`);
}

/** Returns a copy that is known to encode, so that a bad option throws at once. */
export function toWatchRequest(
  input: WatchInput & { readonly after?: { readonly revision: number } | undefined },
  prefix: KeyPrefix,
): WatchCreateRequest {
  const { key, rangeEnd } = toRangeFields(input);
  const range = prefix.add({ key: key.length === 0 ? FIRST_KEY : key, rangeEnd });
  checkNumber("startRevision", input.startRevision);
  const given = Number(input.startRevision ?? NaN);
  const startRevision = Number.isNaN(given) ? (input.after?.revision ?? -1) + 1 : given;
  try {
    const request = WatchCreateRequest.create({ ...input, ...range, startRevision });
    return WatchCreateRequest.decode(unpooled(WatchCreateRequest.encode(request)));
  } catch (cause) {
    throw new TypeError(`invalid watch options: ${(cause as Error).message}`, { cause });
  }
}
