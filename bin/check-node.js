// Exits if Node.js is too old to run the binaries. Uses only basic syntax so that old Node.js versions can parse it.
module.exports = function checkNode(program) {
  const version = process.versions.node.split(".").map(Number);
  if (version[0] > 26 || (version[0] === 26 && version[1] >= 14)) return;
  process.stderr.write(
    program + " needs Node.js 26.14 or newer; this is " + process.version + "\n",
  );
  process.exit(1);
};
