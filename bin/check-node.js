// Exits if Node.js is too old to run the binaries. Uses only basic syntax so that old Node.js versions can parse it.
module.exports = function checkNode(program) {
  if (parseInt(process.versions.node, 10) >= 26) return;
  process.stderr.write(program + " needs Node.js 26 or newer; this is " + process.version + "\n");
  process.exit(1);
};
