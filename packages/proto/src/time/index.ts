/** Parses and formats times for users, in both kvorum and kvorumctl. Not a public interface. */
export * from "./time-spec.ts";
export * from "./wall-time.ts";
