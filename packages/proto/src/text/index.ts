/** Decoding and parsing of users' text files, shared by kvorum and kvorumctl. Not a public interface. */
export * from "./decode.ts";
export * from "./json-parser.ts";
export * from "./yaml-messages.ts";
