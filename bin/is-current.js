const { statSync } = require("node:fs");
const path = require("node:path");

/** Reports whether a checkout's bundle is at least as new as the compiler's output, the version and the dependencies. */
module.exports = function isCurrent(bundle) {
  try {
    const { mtimeMs } = statSync(bundle);
    const built = ["proto", "client", "server", "ctl"].map(
      (name) => `packages/${name}/dist/.tsbuildinfo`,
    );
    return ["package.json", "pnpm-lock.yaml", ...built].every(
      (file) => statSync(path.join(__dirname, "..", file)).mtimeMs <= mtimeMs,
    );
  } catch {
    return false;
  }
};
