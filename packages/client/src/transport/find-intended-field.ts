/** Tells a mistake in a field's name from an extra field, which programs pass when they spread other objects. */

/** The names that other clients use, in lowercase, and the fields that they may stand for. */
const SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    abortsignal: ["signal"],
    again: ["requeue"],
    deadline: ["timeoutMs"],
    else: ["failure"],
    end: ["rangeEnd"],
    grace: ["graceSeconds"],
    if: ["compare"],
    isprefix: ["rangeEnd"],
    lease: ["ID", "leaseId"],
    leaseid: ["ID", "lease"],
    maxattempts: ["attemptsMax"],
    prefix: ["rangeEnd"],
    rev: ["revision"],
    seconds: ["TTL"],
    sort: ["sortOrder"],
    then: ["success"],
    timeout: ["timeoutMs"],
    ttl: ["TTL", "ttlSeconds", "lease"],
    ttlseconds: ["TTL", "ttl", "lease"],
    val: ["value"],
    withprefix: ["rangeEnd"],
  }),
);
/** A shorter name is one edit away from too many unrelated words. */
const TYPO_LENGTH_MIN = 5;

/** Returns the one of `fields` that another client calls `name`. */
export function findSynonym(name: string, fields: readonly string[]): string | undefined {
  return SYNONYMS.get(normalize(name))?.find((field) => fields.includes(field));
}

/** Returns the one of `fields` that the unknown `name` was meant to be, if any. */
export function findIntendedField(name: string, fields: readonly string[]): string | undefined {
  const given = normalize(name);
  return (
    fields.find((field) => normalize(field) === given) ??
    findSynonym(name, fields) ??
    fields.find((field) => field.length >= TYPO_LENGTH_MIN && isTypo(given, normalize(field)))
  );
}

function normalize(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, "");
}

/** Reports whether one letter is missing, extra or wrong, or two adjacent letters are swapped. */
function isTypo(given: string, field: string): boolean {
  let start = 0;
  while (start < field.length && given[start] === field[start]) start++;
  const [a, b] = [given.slice(start), field.slice(start)];
  // Programs have plurals of their own, such as `endpoints` in the client's configuration.
  if (a === "s" && b === "") return false;
  const isSwap = a[0] === b[1] && a[1] === b[0] && a.slice(2) === b.slice(2);
  return isSwap || a.slice(1) === b.slice(1) || a.slice(1) === b || a === b.slice(1);
}
