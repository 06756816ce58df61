const path = require("node:path");

/** Exits with the command that builds a checkout. It needs only npm, and installs the dependencies first. */
module.exports = function notBuilt(program) {
  const checkout = path.join(__dirname, "..");
  process.stderr.write(`${program} is not built; run "npx -y pnpm@10 build" in ${checkout}\n`);
  process.exit(1);
};
