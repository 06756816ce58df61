import type { V2Response } from "./route.ts";

/** Returns the 405 response for a method that a path does not support. */
export function notAllowed(methods: readonly string[]): V2Response {
  return { status: 405, headers: { allow: methods.join(",") }, body: "Method Not Allowed\n" };
}
