import { isBytes, toRangeFields, WatchCreateRequest, type WatchInput } from "@kvorum/proto";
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
  if (typeof options !== "object" || !options || isBytes(options) || Array.isArray(options)) {
    throw new TypeError(`watch takes an object of options; ${USAGE}`);
  }
  const { key, rangeEnd, prefix } = options as WatchInput & { readonly prefix?: unknown };
  if (rangeEnd !== undefined) return;
  const unknown = Object.keys(options).find((name) =>
    key === undefined ? !OPTION_NAMES.has(name) : name === "prefix" && Boolean(prefix),
  );
  if (unknown !== undefined) throw new TypeError(`watch has no option "${unknown}"; ${USAGE}`);
}

/** Returns a copy that is known to encode, because a request that does not would break the stream of other watches. */
export function toWatchRequest(input: WatchInput, prefix: KeyPrefix): WatchCreateRequest {
  const { key, rangeEnd } = toRangeFields(input);
  const range = prefix.add({ key: key.length === 0 ? FIRST_KEY : key, rangeEnd });
  const startRevision = Number(input.startRevision);
  if (!Number.isInteger(startRevision)) {
    throw new TypeError(`startRevision must be an integer, got ${input.startRevision}`);
  }
  try {
    const request = WatchCreateRequest.create({ ...input, ...range, startRevision });
    return WatchCreateRequest.decode(Buffer.from(WatchCreateRequest.encode(request)));
  } catch (cause) {
    throw new TypeError(`invalid watch options: ${(cause as Error).message}`, { cause });
  }
}
