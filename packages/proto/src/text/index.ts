/** Decoding, parsing and quoting of users' text, shared by kvorum and kvorumctl. Not a public interface. */
export * from "./expand-home.ts";
export * from "./input-error.ts";
export * from "./json-parser.ts";
export * from "./private-keys.ts";
export * from "./redact.ts";
export * from "./resume-backup.ts";
export * from "./shell-quote.ts";
export * from "./text-file.ts";
export * from "./yaml-messages.ts";
