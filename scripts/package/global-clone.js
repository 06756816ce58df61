/**
 * Makes `npm install -g URL` work. To prepare the cloned repository, npm runs `npm install` in it, which
 * inherits `-g`. As a result it installs no compiler, and replaces the package's install directory with a
 * link to the clone: https://github.com/npm/cli/issues/8440. npm would then unpack into the clone and delete
 * it.
 */
import { execFileSync } from "node:child_process";
import { lstatSync, mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

/** Returns the path of npm's global link to this clone, if there is one. */
function findLinkToClone(name) {
  // A developer's own clone, installed with `npm install -g .`, remains a link.
  if (process.env.npm_config_global !== "true" || !/^git-clone/.test(basename(process.cwd()))) {
    return undefined;
  }
  const place = join(execFileSync("npm", ["root", "-g"], { encoding: "utf8" }).trim(), name);
  const isLink = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink() ?? false;
  return isLink && realpathSync(place) === realpathSync(".") ? place : undefined;
}

/**
 * Replaces the link with a directory that contains the package's dependencies. npm then unpacks the package
 * there.
 */
export function unpackBesideClone(npm) {
  const { name, dependencies, optionalDependencies } = JSON.parse(readFileSync("package.json"));
  const place = findLinkToClone(name);
  if (place === undefined) return;
  rmSync(place);
  mkdirSync(place);
  writeFileSync(
    join(place, "package.json"),
    JSON.stringify({ dependencies, optionalDependencies }),
  );
  npm(
    "install",
    "--no-global",
    "--prefix",
    place,
    "--ignore-scripts",
    "--no-package-lock",
    "--no-audit",
  );
}
