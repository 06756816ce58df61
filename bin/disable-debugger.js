// Node.js responds to SIGUSR1 by opening a debugger port that has no authentication. A listener replaces that handler.
process.on("SIGUSR1", () => undefined);

const options = process.execArgv.concat(process.env.NODE_OPTIONS || []).join(" ");
if (!/--inspect(-brk|-wait)?(=|"|\s|$)/.test(options) && process._debugEnd) {
  // A signal that arrived while Node.js was starting has opened the port, or is about to. Loading node:inspector for
  // its `close` would slow down every command.
  process._debugEnd();
  setImmediate(() => process._debugEnd()).unref();
  setTimeout(() => process._debugEnd(), 1000).unref();
}
