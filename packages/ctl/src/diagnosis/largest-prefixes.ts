/** Finds the prefixes that fill the quota. It costs a member a scan of its metadata, so it runs only for a finding. */
import { startsWith } from "../input/key-range.ts";
import { scanUsage } from "../keyspace/scan-usage.ts";
import type { Usage, UsageSummary } from "../keyspace/usage.ts";
import { isKvorum, type ClusterState, responsiveMembers, valueOf } from "./observations.ts";
import type { Prober } from "./prober.ts";

const PREFIXES_MAX = 3;
/** A smaller share of the data explains nothing. */
const SHARE_MIN = 0.1;

const sumBytes = (parts: readonly Usage[]): number =>
  parts.reduce((sum, { bytes }) => sum + bytes, 0);

/** Names subdirectories instead of a directory if they hold most of it, such as /registry/events/ for /registry/. */
export function pickLargest({ total, parts }: UsageSummary): Usage[] {
  const large = parts.filter(({ bytes }) => bytes >= total.bytes * SHARE_MIN);
  const contains = (outer: Usage, inner: Usage): boolean =>
    outer !== inner && outer.isDirectory && startsWith(inner.name, outer.name);
  return large
    .filter((part) => !large.some((other) => contains(other, part)))
    .flatMap((part) => {
      const inner = large.filter((other) => contains(part, other));
      return sumBytes(inner) * 2 > part.bytes ? inner : [part];
    })
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, PREFIXES_MAX);
}

/** Returns undefined if no member can scan, or the user may not read all keys. */
export async function observeLargestPrefixes(
  state: ClusterState,
  prober: Prober,
): Promise<Usage[] | undefined> {
  const [member] =
    responsiveMembers(state).find(([item]) => isKvorum(item) && item.readError === undefined) ?? [];
  if (member === undefined) return undefined;
  const observation = await prober.probe(member.endpoint, async (client, options) => {
    const query = { prefix: "", separator: "/", oldVersions: true };
    const directories = await scanUsage(client, { ...query, depth: 2, top: undefined }, options);
    const largest = pickLargest(directories);
    if (sumBytes(largest) * 2 > directories.total.bytes) return largest;
    const keys = pickLargest(
      await scanUsage(client, { ...query, depth: 0, top: PREFIXES_MAX }, options),
    );
    return sumBytes(keys) > sumBytes(largest) ? keys : largest;
  });
  return valueOf(observation);
}
