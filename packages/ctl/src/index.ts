/** Entry point for running the CLI inside another process. */
export type { Io } from "./io/io.ts";
export { run } from "./run.ts";
