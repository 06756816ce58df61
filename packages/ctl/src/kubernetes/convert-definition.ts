/**
 * kube-apiserver stores a CustomResourceDefinition as v1beta1, which is more compact, but serves only v1. The
 * conversion moves the settings that all versions share into each version.
 */
import { getMap, getString, sortedMap, type Tree, type TreeMap } from "./tree.ts";

/** Each shared field of the spec, and its name in a version. */
const SHARED_FIELDS = [
  ["validation", "schema"],
  ["subresources", "subresources"],
  ["additionalPrinterColumns", "additionalPrinterColumns"],
  ["selectableFields", "selectableFields"],
] as const;
const WEBHOOK_FIELDS = [
  ["webhookClientConfig", "clientConfig"],
  ["conversionReviewVersions", "conversionReviewVersions"],
] as const;
/** Kubernetes sets no limit, but each version repeats the schema, so the output must be bounded. */
const VERSIONS_MAX = 64;

/** Removes fields from the map, and returns them under their new names. */
function takeFields(map: TreeMap, names: readonly (readonly [string, string])[]): [string, Tree][] {
  const taken: [string, Tree][] = [];
  for (const [from, to] of names) {
    if (map.has(from)) taken.push([to, map.get(from)!]);
    map.delete(from);
  }
  return taken;
}

function convertColumn(column: Tree): Tree {
  if (!(column instanceof Map)) return column;
  return sortedMap(
    [...column].map(([name, value]) => [name === "JSONPath" ? "jsonPath" : name, value]),
  );
}

function convertVersion(version: Tree, shared: readonly [string, Tree][]): Tree {
  if (!(version instanceof Map)) return version;
  const converted = sortedMap([...shared, ...version]);
  const columns = converted.get("additionalPrinterColumns");
  if (Array.isArray(columns)) converted.set("additionalPrinterColumns", columns.map(convertColumn));
  return converted;
}

/** Modifies the object if it is such a definition. */
export function convertDefinition(object: TreeMap): void {
  const spec = getMap(object, "spec");
  const versions = spec?.get("versions");
  const isStoredForm =
    getString(object, "apiVersion") === "apiextensions.k8s.io/v1beta1" &&
    getString(object, "kind") === "CustomResourceDefinition";
  if (!isStoredForm || !spec || !Array.isArray(versions) || versions.length > VERSIONS_MAX) return;
  if (versions.length === 0) return;
  object.set("apiVersion", "apiextensions.k8s.io/v1");
  const shared = takeFields(spec, SHARED_FIELDS);
  spec.set(
    "versions",
    versions.map((version) => convertVersion(version, shared)),
  );
  spec.delete("version");
  if (spec.get("preserveUnknownFields") === false) spec.delete("preserveUnknownFields");
  const conversion = getMap(spec, "conversion");
  const webhook = conversion === undefined ? [] : takeFields(conversion, WEBHOOK_FIELDS);
  if (webhook.length > 0) conversion?.set("webhook", sortedMap(webhook));
}
