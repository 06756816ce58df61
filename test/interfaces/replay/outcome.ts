/** Extracts the outcome of a command that scripts depend on: its exit status, and the names and types of its JSON fields. */

/** These list whatever the host's load and the moment's connections cause. */
const VARYING = /^\.(?:findings|notChecked|notes|clients|prefixes|keys)$/;
/** These are null until a background task has run. */
const EVENTUAL = /\.last(?:Verified|Replayed)$/;

function listFields(value: unknown, path: string, skipped?: RegExp): string[] {
  if (Array.isArray(value)) {
    const items = skipped?.test(path) ? [] : value;
    return [`${path}:array`, ...items.flatMap((item) => listFields(item, `${path}[]`, skipped))];
  }
  if (value === null || EVENTUAL.test(path)) return [path];
  if (typeof value !== "object") return [`${path}:${typeof value}`];
  return Object.entries(value).flatMap(([name, field]) =>
    listFields(field, `${path}.${name}`, skipped),
  );
}

/** Parses one document, or one on each line. Other text has none. */
function parseDocuments(text: string): unknown[] {
  if (!/^[[{]/.test(text)) return [];
  try {
    return [JSON.parse(text)];
  } catch {
    return text.includes("\n") ? text.split("\n").flatMap(parseDocuments) : [];
  }
}

/** Returns facts such as `exit=0` and `.kvs[].key:string`. A null field has no type. */
export function describeOutcome(line: string, status: number, stdout: string): string[] {
  const skipped = /^(?:doctor|status|top|backup status)\b/.test(line) ? VARYING : undefined;
  const fields = parseDocuments(stdout).flatMap((document) => listFields(document, "", skipped));
  // Doctor's findings depend on the host's disk and load.
  const isVerdict = line.startsWith("doctor") && (status === 0 || status === 7);
  return [`exit=${isVerdict ? "0|7" : status}`, ...new Set(fields.sort())];
}

/** New fields are compatible, and so is a value in a field that was null. */
export function findLost(released: readonly string[], current: readonly string[]): string[] {
  const holds = (fact: string): boolean =>
    current.some((other) => other.startsWith(fact) && /^(?:$|[:.])/.test(other.slice(fact.length)));
  return released.filter((fact) => !holds(fact));
}
