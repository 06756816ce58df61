const { statSync } = require("node:fs");
const path = require("node:path");

/** Reports whether the server bundle from `pnpm build` is at least as new as the compiler's output. */
module.exports = function isCurrent(bundle) {
  try {
    const { mtimeMs } = statSync(bundle);
    return ["proto", "client", "server"].every((name) => {
      const built = path.join(__dirname, "../packages", name, "dist/.tsbuildinfo");
      return statSync(built).mtimeMs <= mtimeMs;
    });
  } catch {
    return false;
  }
};
