import type { Event, KeyRange } from "@kvorum/proto";
import type { Namespace } from "../../namespace.ts";

/** Keys, and the first and last revision, both included. */
interface Gap extends KeyRange {
  readonly from: number;
  readonly to: number;
}

/**
 * The events that a compaction has taken from a watch. Kvorum's members still know them. Undefined if the answering
 * member does not, as those of etcd.
 */
export async function compactedEvents(
  client: Namespace,
  { from, to, ...range }: Gap,
  signal: AbortSignal | undefined,
): Promise<Event[] | undefined> {
  const found: Event[] = [];
  const request = { ...range, fromRevision: from, toRevision: to };
  try {
    for await (const { header, reach, changes } of client.history.changes(request, { signal })) {
      const isWhole = (reach?.revision ?? 0) < from && (header?.revision ?? to) >= to;
      if (!isWhole) return undefined;
      found.push(...changes.flatMap(({ event }) => event ?? []));
    }
    return found;
  } catch {
    return undefined; // The caller reads the keys instead, and learns whether that fails, too.
  }
}
