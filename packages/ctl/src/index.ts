/** Entry point for running the CLI inside another process. */
export type { Host } from "./host/host.ts";
export { run } from "./run.ts";
