const path = require("node:path");

/** Exits with the remedy. npm installs a Git URL without building it when install scripts are disabled. */
module.exports = function notBuilt(program, isCheckout) {
  const problem = isCheckout
    ? `is not built; run "npx -y pnpm@12 build" in ${path.join(__dirname, "..")}`
    : "was installed without being built; reinstall it with --ignore-scripts=false";
  process.stderr.write(`${program} ${problem}\n`);
  process.exit(1);
};
