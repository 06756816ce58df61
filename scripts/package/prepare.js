/**
 * Builds the package before it is packed, or installed from the repository's URL. Both `prepare` and `prepack` run this
 * script. Under npm it builds in `prepare`, which npm runs whenever it packs. Under pnpm it builds in `prepack`,
 * because pnpm runs `prepare` after every install.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { unpackBesideClone } from "./global-clone.js";

function npm(...args) {
  const { status } = spawnSync("npm", args, { stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}

const isNpm = process.env.npm_config_user_agent?.startsWith("npm/") ?? false;
// npm prepares a cloned URL twice: while installing the clone's dependencies, and again before packing it.
const isFirstPrepare = process.env._PACOTE_NO_PREPARE_ !== undefined;
const isPrepare = process.env.npm_lifecycle_event === "prepare";

if (isNpm === isPrepare && !isFirstPrepare) {
  if (!existsSync("node_modules/typescript")) {
    npm("install", "--no-global", "--include=dev", "--ignore-scripts", "--no-save", "--no-audit");
  }
  npm("run", "build");
  unpackBesideClone(npm);
}
