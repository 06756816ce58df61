// Refuses a Node.js that is too old to run the programs, and warns about one outside `engines` in package.json. The
// syntax is plain, so that any Node.js can parse it.
module.exports = function checkNode(program) {
  const version = process.versions.node.split(".").map(Number);
  const major = version[0];
  const minor = version[1];
  if (major > 22 || (major === 22 && minor >= 6) || (major === 20 && minor >= 19)) return;
  const supported = "Node.js 20.19, 22.6 or newer; this is " + process.version + "\n";
  if (major > 20) {
    process.stderr.write("Warning: " + program + " is supported on " + supported);
    return;
  }
  process.stderr.write(program + " needs " + supported);
  process.exit(1);
};
