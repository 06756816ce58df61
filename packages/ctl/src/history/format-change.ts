/** Formats key changes as text and as JSON. */
import { formatTimestamp } from "@kvorum/proto/time";
import type { Style } from "../io/style.ts";
import type { Decoder } from "../kubernetes/decoder.ts";
import type { Fields } from "../plain-json.ts";
import { formatKey, textField } from "../printers/format-key.ts";
import type { Difference } from "./diff-ranges.ts";
import type { Change } from "./history.ts";
import { StoredValue } from "../printers/plain/stored-value.ts";
import { formatPatch, type ValueDiff } from "./value-diff.ts";
import { summarizeValue } from "./format-value.ts";

export type ChangeKind = "created" | "changed" | "deleted" | "expired";

export function getChangeKind({ before, after, origin }: Change): ChangeKind {
  if (after === undefined) return origin?.leaseExpired === true ? "expired" : "deleted";
  return before === undefined && after.version === 1 ? "created" : "changed";
}

/** Formats the author as `alice, 10.0.0.3`. Empty if unknown. */
export function formatAuthor({ origin }: Change): string {
  return [origin?.user, origin?.address]
    .filter((part) => part !== undefined && part !== "")
    .map((part = "") => formatKey(Buffer.from(part)))
    .join(", ");
}

function formatRevision({ revision, origin }: Change, width: number): string {
  const time = origin?.time ?? 0;
  return `${String(revision).padStart(width)}${time === 0 ? "" : `  ${formatTimestamp(time)}`}`;
}

function formatValues({ key, before, after }: Change, decoder: Decoder | undefined): string {
  const decoded = decoder?.decodeChange(key, before?.value, after?.value) ?? [];
  if (decoded[1]?.object && decoded[0]?.object) return decoded[1].summary(decoded[0]);
  const [old, now] = [before, after].map(
    (kv, i) => decoded[i]?.title ?? (kv && summarizeValue(kv.value)),
  );
  return old === undefined || now === undefined ? (now ?? old ?? "") : `${old} → ${now}`;
}

/** Formats a change as one line. */
export function changeLine(change: Change, width: number, style: Style, decoder?: Decoder): string {
  const kind = getChangeKind(change);
  const color = { created: style.good, changed: String, deleted: style.bad, expired: style.bad };
  const author = formatAuthor(change);
  const parts = [
    formatRevision(change, width),
    color[kind](kind),
    formatKey(change.key),
    formatValues(change, decoder),
    ...(author === "" ? [] : [style.dim(`(${author})`)]),
  ];
  return parts.join("  ").trimEnd();
}

/** Formats a change with its patch, like `git log`. */
export function changePatch(
  change: Change,
  diffValues: ValueDiff,
  style: Style,
): readonly string[] {
  const author = formatAuthor(change);
  const details = author === "" ? getChangeKind(change) : `${getChangeKind(change)}  (${author})`;
  const isBeforeUnknown = change.before === undefined && getChangeKind(change) !== "created";
  const patch = formatPatch(change, diffValues, style, isBeforeUnknown);
  return [`revision ${formatRevision(change, 0)}  ${details}`, ...patch, ""];
}

/** Returns the fields `before` and `after`, or their decoded replacements. */
export function versionFields({ key, before, after }: Difference, decoder?: Decoder): Fields {
  const [old, now] = decoder?.decodeChange(key, before?.value, after?.value) ?? [];
  return {
    before: before && !old ? new StoredValue(before.value) : undefined,
    // A template may name these fields even if this change has no object.
    ...(decoder && { beforeObject: undefined, ...old?.fields("before") }),
    after: after && !now ? new StoredValue(after.value) : undefined,
    ...(decoder && { afterObject: undefined, ...now?.fields("after") }),
  };
}

/** Returns the JSON form of a change, which is printed one per line. */
export function changeJson(change: Change, decoder?: Decoder): unknown {
  const { revision, key, origin } = change;
  const { time = 0, user = "", address = "" } = origin ?? {};
  return {
    revision,
    time: time === 0 ? undefined : new Date(time).toISOString(),
    user: user === "" ? undefined : user,
    address: address === "" ? undefined : address,
    change: getChangeKind(change),
    ...textField("key", key),
    ...versionFields(change, decoder),
  };
}
