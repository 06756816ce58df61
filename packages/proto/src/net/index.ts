/** The rules that all outgoing connections share. */
export { lookUp, lookUpOne } from "./look-up.ts";
export { toServerName, verifyHost } from "./server-name.ts";
export { TCP_OPTIONS } from "./tcp-options.ts";
