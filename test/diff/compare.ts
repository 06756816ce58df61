import type { Tree } from "./wire-tree.ts";

/** A position at which two responses differ. `undefined` means that the side has no value there. */
export interface Mismatch {
  /** Path within the response, such as "messages[0].kvs[2].lease". */
  readonly path: string;
  readonly left: Tree | undefined;
  readonly right: Tree | undefined;
}

const isMessage = (tree: Tree | undefined): tree is { readonly [name: string]: Tree } =>
  typeof tree === "object" && !Array.isArray(tree);

/** Returns every position at which the trees differ, in order. */
export function findMismatches(
  left: Tree | undefined,
  right: Tree | undefined,
  path = "",
): Mismatch[] {
  if (left === right) return [];
  if (Array.isArray(left) && Array.isArray(right)) {
    const [leftItems, rightItems] = [left as readonly Tree[], right as readonly Tree[]];
    const length = Math.max(leftItems.length, rightItems.length);
    return Array.from({ length }, (_, i) => i).flatMap((i) =>
      findMismatches(leftItems[i], rightItems[i], `${path}[${i}]`),
    );
  }
  if (isMessage(left) && isMessage(right)) {
    const names = new Set([...Object.keys(left), ...Object.keys(right)]);
    return [...names].flatMap((name) =>
      findMismatches(left[name], right[name], path === "" ? name : `${path}.${name}`),
    );
  }
  return [{ path, left, right }];
}
