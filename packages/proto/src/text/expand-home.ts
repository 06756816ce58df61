import { isAbsolute, sep } from "node:path";

const TILDE = sep === "/" ? /^~(?:$|[\w.+-]*(?=\/))/ : /^~(?:$|[\w.+-]*(?=[/\\]))/;

/**
 * Expands a leading `~` that no shell has expanded, as in `--data-dir=~/x`. A path that exists as written is kept,
 * because etcd and earlier releases have stored data in directories named `~`. An error follows the path's name.
 */
export function expandHome(
  path: string,
  env: Readonly<Record<string, string | undefined>>,
  exists: (path: string) => boolean,
): { readonly path: string } | { readonly error: string } {
  const tilde = TILDE.exec(path)?.[0];
  if (tilde === undefined || exists(path)) return { path };
  const home = env["HOME"] || env["USERPROFILE"] || "";
  if (tilde === "~" && isAbsolute(home)) {
    return { path: home.replace(/\/$/, "") + path.slice(1) || home };
  }
  if (exists(tilde)) return { path };
  const cause = tilde === "~" ? "HOME is not set to an absolute path" : "only ~/ is expanded";
  return {
    error: `starts with ${tilde}, but ${cause}; give the full path, or write ./${tilde} for a directory of that name`,
  };
}
