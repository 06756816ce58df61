import { MessageChannel } from "node:worker_threads";

/**
 * Runs `work` in the poll phase of the event loop, so that its requests are flushed in the same iteration. After work in a
 * timer, the application's next timer may be due first, and requests from `setImmediate` wait for the next iteration.
 */
export function runInPollPhase(work: () => void): void {
  const { port1, port2 } = new MessageChannel();
  port1.once("message", () => {
    port1.close();
    work();
  });
  port2.postMessage(undefined, []);
}
