/** Entry point for running the CLI inside another process. */
export type { Io } from "./host/host.ts";
export { run } from "./run.ts";
