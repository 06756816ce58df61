// Exits if Node.js is too old to run the binaries, and warns if it is not fully supported. Uses
// only basic syntax so that old Node.js versions can parse it.
module.exports = function checkNode(program) {
  const version = process.versions.node.split(".").map(Number);
  const major = version[0];
  const minor = version[1];
  if (major > 22 || (major === 22 && minor >= 9) || (major === 20 && minor >= 19)) return;
  const supported = "Node.js 20.19, 22.9 or newer; this is " + process.version + "\n";
  if (major > 20) {
    process.stderr.write("Warning: " + program + " is supported on " + supported);
    return;
  }
  process.stderr.write(program + " needs " + supported);
  process.exit(1);
};
