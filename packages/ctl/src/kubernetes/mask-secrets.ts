/** Replaces the contents of Secrets with asterisks, like `kubectl diff`. */
import { isDeepStrictEqual } from "node:util";
import { getMap, type Tree, type TreeMap } from "./tree.ts";

const MASK = "***";
/** Every other field is masked, including those that a later release of Kubernetes adds. */
const PUBLIC_FIELDS: ReadonlySet<string> = new Set([
  "apiVersion",
  "immutable",
  "kind",
  "metadata",
  "type",
]);
const DATA_FIELDS = ["data", "stringData"];
/** Deployment tools keep a copy of the applied manifest in an annotation, which outlives the values in it. */
const MANIFEST_NAME = /last-applied|\/(?:applied|original)$/;
const MANIFEST_TEXT = /(?:"|^\s{0,8})(?:data|stringData)"?:/m;
/** A shorter value, such as "true", would match unrelated annotations. */
const COPIED_LENGTH_MIN = 8;

/** Returns the values of a Secret, encoded and in plain text. */
function listValues(secret: TreeMap | undefined): string[] {
  return DATA_FIELDS.flatMap((field) =>
    [...(getMap(secret, field)?.values() ?? [])]
      .filter((value) => typeof value === "string")
      .flatMap((value) =>
        field === "data" ? [value, Buffer.from(value, "base64").toString()] : [value],
      ),
  ).filter((value) => value.length >= COPIED_LENGTH_MIN);
}

/**
 * Returns a masked copy. In a comparison, `other` is the other version, and a value that differs from its counterpart
 * is labeled with `side`. No hash or length is shown, because either would help to guess a password.
 */
export function maskSecret(secret: TreeMap, other: TreeMap | undefined, side: string): TreeMap {
  const mask = (
    map: TreeMap,
    counterparts: TreeMap | undefined,
    isMasked: (name: string, value: Tree) => boolean,
  ): TreeMap => {
    const entries = [...map].map(([name, value]): [string, Tree] => {
      if (!isMasked(name, value)) return [name, value];
      const isChanged =
        counterparts?.has(name) && !isDeepStrictEqual(counterparts.get(name), value);
      return [name, isChanged === true ? `${MASK} (${side})` : MASK];
    });
    return new Map(entries);
  };
  const masked = mask(secret, other, (name) => !PUBLIC_FIELDS.has(name));
  for (const field of DATA_FIELDS) {
    const data = getMap(secret, field);
    if (data === undefined) continue;
    masked.set(
      field,
      mask(data, getMap(other, field), () => true),
    );
  }
  const metadata = getMap(secret, "metadata");
  const annotations = getMap(metadata, "annotations");
  if (metadata === undefined || annotations === undefined) return masked;
  const values = [...listValues(secret), ...listValues(other)];
  const revealsData = (name: string, text: Tree): boolean =>
    typeof text !== "string" ||
    MANIFEST_NAME.test(name) ||
    MANIFEST_TEXT.test(text) ||
    values.some((value) => text.includes(value));
  const counterparts = getMap(getMap(other, "metadata"), "annotations");
  const maskedAnnotations = mask(annotations, counterparts, revealsData);
  return masked.set("metadata", new Map(metadata).set("annotations", maskedAnnotations));
}
