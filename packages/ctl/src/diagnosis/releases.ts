import type { MemberFacts } from "./observations.ts";

/** "kvorum 0.2.0", "etcd 3.5.9"; undefined for members that do not answer. */
export function releaseOf({ about, status }: MemberFacts): string | undefined {
  if ("missing" in status) return undefined;
  return about === undefined ? `etcd ${status.value.version}` : `kvorum ${about.version}`;
}
