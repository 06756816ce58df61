const { statSync } = require("node:fs");
const path = require("node:path");

/** Reports whether the server bundle from `pnpm build` is at least as new as the compiler's output and the version. */
module.exports = function isCurrent(bundle) {
  try {
    const { mtimeMs } = statSync(bundle);
    const built = ["proto", "client", "server"].map((name) => `packages/${name}/dist/.tsbuildinfo`);
    return ["package.json", ...built].every(
      (file) => statSync(path.join(__dirname, "..", file)).mtimeMs <= mtimeMs,
    );
  } catch {
    return false;
  }
};
