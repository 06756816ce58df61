import type { V2Response } from "./route.ts";

export function notAllowed(methods: readonly string[]): V2Response {
  return { status: 405, headers: { allow: methods.join(",") }, body: "Method Not Allowed\n" };
}
