/** Replaces `performance.now` in kvorumctl's bundle, because the first use of `performance` loads nine modules of Node.js. */
const now = (): number => process.uptime() * 1000;

export { now as "performance.now" };
