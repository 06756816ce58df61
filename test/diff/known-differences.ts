/**
 * Intentional differences between Kvorum's responses and etcd 3.7.1's. Any other difference is a bug. Each
 * entry has a row with the same name in docs/reference/compatibility.md.
 */
import { findMismatches, type Mismatch } from "./compare.ts";
import { methodPath } from "./methods.ts";
import type { Envelope } from "./raw-grpc.ts";
import type { Step } from "./sequence.ts";
import type { Tree } from "./wire-tree.ts";

type Message = { readonly [name: string]: Tree };

/** A mismatch with its context. Left is etcd, right is Kvorum. */
export interface MismatchContext extends Mismatch {
  readonly step: Step;
  /** The complete responses that contain the mismatch. */
  readonly results: { readonly left: Tree; readonly right: Tree };
  /** An upper bound on the changes in the store's history. */
  readonly changesMax?: number;
}

export interface KnownDifference {
  readonly name: string;
  readonly reason: string;
  readonly matches: (context: MismatchContext) => boolean;
}

const codes = ({ results }: MismatchContext): readonly (Tree | undefined)[] =>
  [results.left, results.right].map((item) => (item as Message)["code"]);

const startsWith = (tree: Tree | undefined, text: string): boolean =>
  typeof tree === "string" && tree.startsWith(text);

const INTERNAL = 13;
const UNIMPLEMENTED = 12;
/** The status code used for a call whose server has died. */
export const CONNECTION_LOST = "connection lost";

/** Returns the final status codes of both calls or both streams. */
function finalCodes(context: MismatchContext): readonly (Tree | undefined)[] {
  if (context.path === "text") return codes(context);
  const log = /^(\w+, end)\[0\]\.text$/.exec(context.path)?.[1] ?? "";
  const { left, right } = context.results;
  return [left, right].map((item) => (listAt(item, log)?.[0] as Message | undefined)?.["code"]);
}

const isCallTo = ({ step }: MismatchContext, service: RegExp): boolean =>
  step.do === "call" && service.test(step.path);

/** Returns the list at `path`, or undefined if the value there is not a list. */
function listAt(tree: Tree, path: string): readonly Tree[] | undefined {
  let node: Tree | undefined = tree;
  for (const part of path.match(/[^.[\]]+/g) ?? []) {
    node = (node as Message | undefined)?.[part];
  }
  return Array.isArray(node) ? node : undefined;
}

type KeyValues = readonly Message[];

const SORT_TARGETS = ["version", "create_revision", "mod_revision", "value"];

/** Reports whether both lists have the same order with respect to the request's sort field. */
function isSameExceptForTies(left: KeyValues, right: KeyValues, request: string): boolean {
  if (left.length !== right.length) return false;
  return SORT_TARGETS.some((field, i) => {
    if (!request.includes(`"sort_target":${i + 1}`)) return false;
    const hasTies = new Set(left.map((item) => item[field])).size < left.length;
    // A limit may have truncated the list between equal values.
    if (!hasTies && !request.includes('"limit":')) return false;
    return left.every((item, j) => item[field] === right[j]?.[field]);
  });
}

function isSortTie(context: MismatchContext): boolean {
  const list = /^(.*\bkvs)\[\d+\]\.\w+$/.exec(context.path)?.[1];
  if (list === undefined) return false;
  const left = listAt(context.results.left, list) as KeyValues | undefined;
  const right = listAt(context.results.right, list) as KeyValues | undefined;
  return (
    left !== undefined &&
    right !== undefined &&
    isSameExceptForTies(left, right, JSON.stringify(context.step))
  );
}

const CATCH_UP_BYTES = 1024 * 1024;
/** A time slice can end once this many changes are read, whether or not the watcher gets them. */
const CATCH_UP_CHANGES = 64;
const UNMARSHAL_ERRORS = [
  "grpc: error unmarshalling request: ",
  "grpc: failed to unmarshal the received message: ",
];

/** Returns the total bytes of all strings in a tree. A long string, abbreviated to `<N bytes …>`, counts as N. */
function bytesOf(tree: Tree): number {
  if (typeof tree === "string") return Number(/^<(\d+) bytes/.exec(tree)?.[1] ?? tree.length);
  if (typeof tree !== "object") return 0;
  return Object.values(tree).reduce((sum: number, item: Tree) => sum + bytesOf(item), 0);
}

/** Reports whether each header is at or after the events of its response, and before those of the next. */
function hasResumableHeaders(responses: KeyValues): boolean {
  const batches = responses.filter((response) => "events" in response && !("fragment" in response));
  const revisions = (batch: Message | undefined): number[] =>
    ((batch?.["events"] ?? []) as KeyValues).map(({ kv }) =>
      Number((kv as Message)["mod_revision"]),
    );
  return batches.every((batch, i) => {
    const header = Number((batch["header"] as Message)["revision"]);
    return (
      header >= Math.max(...revisions(batch)) && header < Math.min(...revisions(batches[i + 1]))
    );
  });
}

/**
 * Reports whether the same events were only split differently into responses or fragments, because they are
 * large or were read from many changes. After large responses, the stream's other watchers briefly lag and then
 * catch up.
 */
function isSplitCatchUp({ path, results, changesMax = 0 }: MismatchContext): boolean {
  const [, log, stream] = /^((\w+), watch -?\d+n?)\b/.exec(path) ?? [];
  if (log === undefined) return false;
  const streamBytes = Object.entries(results.left as Message)
    .filter(([name]) => name.startsWith(`${stream}, `))
    .reduce((sum, [, entries]) => sum + bytesOf(entries), 0);
  const [left, right] = [results.left, results.right].map(
    (item) => (listAt(item, log) ?? []) as KeyValues,
  );
  if (left === undefined || right === undefined) return false;
  const events = (responses: KeyValues): readonly Tree[] =>
    responses.flatMap((response) => (response["events"] ?? []) as readonly Tree[]);
  const splits = right.length - left.length;
  const others = (responses: KeyValues): KeyValues =>
    responses.filter((item) => !("events" in item));
  const isSliced =
    splits > 0 &&
    splits * CATCH_UP_CHANGES <= changesMax &&
    hasResumableHeaders(right) &&
    findMismatches(others(left), others(right)).length === 0;
  return (
    (isSliced || streamBytes >= CATCH_UP_BYTES || events(left).length >= CATCH_UP_CHANGES) &&
    JSON.stringify(events(left)) === JSON.stringify(events(right))
  );
}

/** Reports whether a header only stops short of the store's revision, after the last event of its response. */
function isEarlierHeader({ path, left, right, results }: MismatchContext): boolean {
  const response = /^(\w+, watch .*)\.header\.revision$/.exec(path)?.[1];
  if (response === undefined || typeof left !== "number" || typeof right !== "number") return false;
  const last = listAt(results.right, `${response}.events`)?.at(-1) as Message | undefined;
  return right < left && right >= Number((last?.["kv"] as Message | undefined)?.["mod_revision"]);
}

/** An observer's watch starts after its first response, and catches up with the writes that have come by then. */
function isObserverHeader({ path, left, right, results }: MismatchContext): boolean {
  const [, log, index] = /^(\w+, watch .*)\[(\d+)\]\.header\.revision$/.exec(path) ?? [];
  if (log === undefined) return false;
  const response = listAt(results.right, log)?.[Number(index)] as Message | undefined;
  const revision = Number((response?.["kv"] as Message | undefined)?.["mod_revision"]);
  return Math.min(Number(left), Number(right)) >= revision;
}

/** Kvorum stops doubling the number of keys after a chunk of this size, and etcd later. */
const LARGE_CHUNK_BYTES = 256 * 1024;
/** Covers the framing and the numeric fields of a key, which `bytesOf` does not count. */
const KEY_OVERHEAD_BYTES = 32;

/** Reports whether the same large range was only split differently into chunks. */
function isSplitRange(context: MismatchContext): boolean {
  if (!isCallTo(context, /KV\/RangeStream$/) || !context.path.startsWith("messages[")) return false;
  const [left = [], right = []] = [context.results.left, context.results.right].map((result) =>
    (listAt(result, "messages") ?? []).map(
      (item) => (item as Message)["range_response"] as Message,
    ),
  );
  const kvsOf = (chunk: Message): readonly Tree[] => listAt(chunk, "kvs") ?? [];
  const isLarge = (chunk: Message): boolean =>
    bytesOf(chunk) + KEY_OVERHEAD_BYTES * kvsOf(chunk).length >= LARGE_CHUNK_BYTES;
  const merge = (chunks: readonly Message[]): Tree => ({
    ...chunks.at(-1),
    kvs: chunks.flatMap(kvsOf),
  });
  const hasOnlyKvs = right.slice(0, -1).every((chunk) => Object.keys(chunk).join() === "kvs");
  return (
    left.slice(0, -1).some(isLarge) &&
    hasOnlyKvs &&
    findMismatches(merge(left), merge(right)).length === 0
  );
}

function isKeysOnlyLease({ path, left, step }: MismatchContext): boolean {
  const isLease = /\bkvs\[\d+\]\.lease$/.test(path);
  return isLease && left === undefined && JSON.stringify(step).includes('"keys_only":true');
}

function isEndOfWatchStream({ path, left, right }: MismatchContext): boolean {
  if (!path.endsWith(", end") || left !== undefined) return false;
  const [end] = right as readonly Message[];
  return end?.["path"] === methodPath("Watch") && end["code"] === 0;
}

const BIDIRECTIONAL = [methodPath("Watch"), methodPath("LeaseKeepAlive")];

/** Reports whether the same fields came as headers and trailers instead of a Trailers-Only response. */
function isEarlyHeaders({ path, results }: MismatchContext): boolean {
  const log = /^(\w+, end)\[0\]\.envelope\.(headers|trailers)$/.exec(path)?.[1];
  if (log === undefined) return false;
  const [left, right] = [results.left, results.right].map(
    (logs) => listAt(logs, log)![0] as { path: string; envelope: Envelope },
  );
  const { headers, trailers } = right!.envelope;
  return (
    BIDIRECTIONAL.includes(left!.path) && left!.envelope.trailers === `${headers}, ${trailers}`
  );
}

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    name: "order of ties in sorted ranges",
    reason:
      "When a range is sorted by version, revision or value, the order of keys with an equal sort field is unspecified. Kvorum returns them in key order; etcd's sort is unstable.",
    matches: isSortTie,
  },
  {
    name: "leases in keys-only reads",
    reason:
      "A keys-only read includes each key's lease, as in etcd 3.4 to 3.6, because Vitess recognizes a held lock by it. etcd 3.7.1 omits it.",
    matches: isKeysOnlyLease,
  },
  {
    name: "chunks of a streamed range",
    reason:
      "RangeStream aims at chunks of 512 KiB, which stay in the CPU's cache, or at `--max-request-bytes` if that is less. etcd aims at `--max-request-bytes`. The merged response is the same.",
    matches: isSplitRange,
  },
  {
    name: "end of a watch stream without watchers",
    reason:
      "Kvorum ends a half-closed watch stream with OK a second after its last watcher, because jetcd never resets such streams. etcd leaves it open.",
    matches: isEndOfWatchStream,
  },
  {
    name: "headers of bidirectional streams",
    reason:
      "Watch and keep-alive streams get their headers when they open, so that a client can tell that the member has accepted them. etcd sends them with the first message, or with the status if there is none.",
    matches: isEarlyHeaders,
  },
  {
    name: "content type of responses",
    reason:
      "A response always has the content type `application/grpc`, which implies protobuf. etcd repeats the request's suffix, such as `+proto`, although it also responds in protobuf.",
    matches: ({ path, left, right }) =>
      path.startsWith("envelope.") &&
      typeof left === "string" &&
      left.replace(/(?<=application\/grpc)\+\w+/, "") === right,
  },
  {
    name: "unknown compression",
    reason:
      "The error for an unknown `grpc-encoding` lists the supported ones in `grpc-accept-encoding`, as gRPC specifies. etcd omits the field.",
    matches: ({ left, right }) =>
      typeof left === "string" && right === `${left}, grpc-accept-encoding: identity,gzip`,
  },
  {
    name: "downgrades",
    reason:
      "`downgrade` prepares a cluster for an older minor release of etcd. All Kvorum releases implement the 3.7 API, so a [rollback](../guides/upgrade.md#rollback) does not use it. A downgrade that etcd would accept fails with Unimplemented. Invalid requests get etcd's errors, and canceling a downgrade always succeeds.",
    matches: (context) =>
      isCallTo(context, /Maintenance\/Downgrade$/) &&
      codes(context)[0] === 0 &&
      codes(context)[1] === UNIMPLEMENTED,
  },
  {
    name: "batching of watch catch-up responses",
    reason:
      "An unsynced watcher receives past events in whole revisions, in responses of about 1 MiB, or about 500 changes if they are read from disk, or fewer if a time slice ends. etcd batches 1000 revisions regardless of size, so a response may exceed the client's receive limit. A watcher whose stream is blocked also receives subsequent events in such batches. The events and their order are the same. A header has the last revision that its batch covers, whereas etcd's has the current one, so a client that resumes after it misses nothing.",
    matches: (context) =>
      isSplitCatchUp(context) || isEarlierHeader(context) || isObserverHeader(context),
  },
  {
    name: "requests that crash etcd",
    reason:
      "Two requests crash etcd, and crash it again whenever it replays its log: a put with ignore_value or ignore_lease on a key that the same transaction deletes, and an alarm request with an unknown action. Kvorum applies the put, with an empty value or without a lease, and rejects the alarm request.",
    matches: (context) =>
      isCallTo(context, /\/(Txn|Alarm)$/) && codes(context)[0] === CONNECTION_LOST,
  },
  {
    name: "error text for malformed messages",
    reason:
      "The error text for a message that cannot be decoded comes from the protobuf library, so it differs. The status code is the same.",
    matches: (context) =>
      UNMARSHAL_ERRORS.some((text) =>
        [context.left, context.right].every((item) => startsWith(item, text)),
      ) && finalCodes(context).every((code) => code === INTERNAL),
  },
];

/** Returns the name of the known difference that explains a mismatch, if any. */
export function findKnownDifference(
  context: MismatchContext,
  table: readonly KnownDifference[] = KNOWN_DIFFERENCES,
): string | undefined {
  return table.find((item) => item.matches(context))?.name;
}
