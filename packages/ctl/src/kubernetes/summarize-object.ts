/** Formats an object as one line, for the rows of live views and for prompts. */
import { getMap, getString, type Tree, type TreeMap, treeToJson } from "./tree.ts";

/** Longer than a row of any terminal. */
const LENGTH_MAX = 300;
const IDENTITY_FIELDS: ReadonlySet<string> = new Set(["apiVersion", "kind", "metadata"]);

function children(tree: Tree | undefined): TreeMap | undefined {
  if (Array.isArray(tree)) return new Map(tree.map((item, i) => [String(i), item]));
  return tree instanceof Map ? tree : undefined;
}

/** Yields `path=value` for each scalar that differs from `before`, and `path-` for each removed field. */
function* listChanges(path: string, before: Tree | undefined, after: Tree): Generator<string> {
  const [old, now] = [children(before), children(after)];
  if (now === undefined) {
    if (before !== after) yield `${path}=${treeToJson(after)}`;
    return;
  }
  const pathOf = (name: string): string => (path === "" ? name : `${path}.${name}`);
  for (const [name, value] of now) yield* listChanges(pathOf(name), old?.get(name), value);
  for (const name of old?.keys() ?? []) if (!now.has(name)) yield `${pathOf(name)}-`;
}

export function objectTitle(object: TreeMap): string {
  const metadata = getMap(object, "metadata");
  const path = ["namespace", "name"].map((field) => getString(metadata, field)).filter(Boolean);
  return `${getString(object, "kind")} ${path.join("/")}`.trimEnd();
}

/** Lists the fields that differ from `previous`, or all but the metadata if there is no previous version. */
export function summarizeObject(object: TreeMap, previous: TreeMap | undefined): string {
  const contents = [...object].filter(([name]) => !IDENTITY_FIELDS.has(name));
  // A change of the contents matters more than the generation that it raises, so the metadata comes last.
  const identity = [...object].filter(([name]) => previous && IDENTITY_FIELDS.has(name));
  let text = objectTitle(object);
  for (const change of listChanges("", previous, new Map([...contents, ...identity]))) {
    text += `  ${change}`;
    if (text.length > LENGTH_MAX) return `${text.slice(0, LENGTH_MAX)}…`;
  }
  return text;
}
