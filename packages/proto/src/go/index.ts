/**
 * Go's parsers and formatters, whose syntax and messages etcd's users rely on. This entry point is internal to the
 * server and kvorumctl: unlike the package's main one, it may change in any release.
 */
export * from "./byte-string.ts";
export * from "./common-name.ts";
export * from "./duration.ts";
export * from "./quote.ts";
export * from "./strconv.ts";
