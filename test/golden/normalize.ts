/** Removes only the parts of an output that necessarily differ between runs. */
import { CAUSE_LINES } from "../harness/ctl.ts";
import type { Placeholders } from "./placeholders.ts";
import type { Replacements } from "./scenario.ts";

/** Matches the failure logs of etcd's client library. The error itself follows on a separate line. */
const LIBRARY_LOG =
  /^\{"level":"(?:warn|error)",[^\n]*"msg":"(?:retrying of unary invoker failed|streamer failed to create ClientStream)"[^\n]*\n/gm;
const LOG_LINE = /^\{"level":[^\n]*\}\r?$/gm;
const VOLATILE_FIELDS = new Set(["ts", "caller", "logger", "stacktrace"]);

/** Strips the time and source location from a log line. */
function stripVolatileFields(line: string): string {
  try {
    const fields = Object.entries(JSON.parse(line) as object);
    return JSON.stringify(
      Object.fromEntries(fields.filter(([name]) => !VOLATILE_FIELDS.has(name))),
    );
  } catch {
    return line;
  }
}

const DURATION = String.raw`(?:\d+h)?(?:\d+m(?!s))?\d+(?:\.\d+)?(?:[mnµ]?s|[hm])`;

const PATTERNS: Replacements = [
  [/\b(Member|cluster) +(?=\{)/g, "$1 "], // Shorter IDs are padded with spaces.
  [/(?<![a-z])(?:kvorumctl|etcdctl|etcdutl)/g, "<ctl>"],
  [new RegExp(`(took(?:"?[ :="]*))${DURATION}`, "g"), "$1<duration>"],
  [new RegExp(`("Took" : )"?${DURATION}"?`, "g"), "$1<duration>"],
  [/"(raft_term|raftTerm|raftIndex|raftAppliedIndex)":\d+/g, '"$1":<n>'],
  [/"dbSize":\d+,/g, '"dbSize":<size>,'],
  [/"dbSizeInUse":\d+,/g, ""], // This field is omitted when it is 0.
  [/("RaftTerm"|"RaftIndex"|"RaftAppliedIndex") : \d+/g, "$1 : <n>"],
  [/("DBSize"|"DBSizeInUse") : \d+/g, "$1 : <size>"],
];

/** Matches a response header by field number: cluster, member, revision, term. */
const PROTO_TERM = /(1: \{\w+\} 2: \{\w+\} (?:3: \d+ )?4: )\d+/g;

export function normalize(
  text: string,
  placeholders: Placeholders,
  replacements: Replacements = [],
): string {
  let normalized = text.replaceAll(LIBRARY_LOG, "").replaceAll(CAUSE_LINES, "");
  normalized = normalized.replaceAll(LOG_LINE, stripVolatileFields);
  normalized = placeholders.mask(normalized).replaceAll(PROTO_TERM, "$1<n>");
  for (const [pattern, replacement] of [...PATTERNS, ...replacements]) {
    normalized = normalized.replaceAll(pattern, replacement);
  }
  return normalized;
}
