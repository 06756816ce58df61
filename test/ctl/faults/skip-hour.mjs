/** Preloaded into a process to move its monotonic clock forward by an hour on each SIGURG. */
const now = performance.now.bind(performance);
let skippedMs = 0;

performance.now = () => now() + skippedMs;
process.on("SIGURG", () => (skippedMs += 3_600_000));
