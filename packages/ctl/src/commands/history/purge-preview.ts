/** `history purge --dry-run`: lists the keys that have historical versions. */
import { Event_EventType } from "@kvorum/proto";
import type { Client } from "@kvorum/client";
import { formatKey, textField } from "../../printers/format-key.ts";
import type { Listing } from "../../report.ts";
import type { PurgeScope } from "./purge-scope.ts";

export const pluralize = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? "" : "s"}`;

const ERASE_NOTE =
  "--erase would compact the store for all keys, unless no purged value is left in it, and rewrite every member's files";

export async function previewPurge(
  client: Client,
  scope: PurgeScope,
  erase: boolean,
): Promise<Listing> {
  const keys = await countOldVersions(client, scope);
  const versions = keys.reduce((sum, key) => sum + key.versions, 0);
  const total = `${pluralize(versions, "old version")} of ${pluralize(keys.length, "key")}`;
  return {
    kind: "listing",
    lines: () => [
      ...keys.map(
        (entry) => `${formatKey(entry.key)}  ${pluralize(entry.versions, "old version")}`,
      ),
      `${total} would be removed; nothing was changed`,
      ...(erase ? [ERASE_NOTE] : []),
    ],
    json: () => ({
      dryRun: true,
      exact: scope.isExact,
      erase,
      versions,
      keys: keys.map((entry) => ({ ...textField("key", entry.key), versions: entry.versions })),
    }),
  };
}

/** Counts each key's old versions and deletions. The current value is not counted. */
async function countOldVersions(
  client: Client,
  { range }: PurgeScope,
): Promise<{ readonly key: Uint8Array; readonly versions: number }[]> {
  const counts = new Map<string, number>();
  const parts = client.history.changes({ ...range, keysOnly: true, newestFirst: true });
  for await (const { changes } of parts) {
    for (const { type, kv } of changes.flatMap(({ event }) => event ?? [])) {
      const key = Buffer.from(kv!.key).toString("latin1");
      const newer = counts.get(key);
      counts.set(key, newer === undefined ? Number(type === Event_EventType.DELETE) : newer + 1);
    }
  }
  return [...counts.keys()]
    .filter((key) => counts.get(key)! > 0)
    .sort()
    .map((key) => ({ key: Buffer.from(key, "latin1"), versions: counts.get(key)! }));
}
