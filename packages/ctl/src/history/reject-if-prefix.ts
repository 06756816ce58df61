/** Distinguishes a prefix that was given without `--prefix` from a key that has no history. */
import { toBytes } from "@kvorum/proto/go";
import { EtcdError } from "@kvorum/proto";
import { commandError } from "../ctl-error.ts";
import { singleKeyRange, prefixRange } from "../input/key-range.ts";
import { formatKey } from "../printers/format-key.ts";
import { PinnedReader, type Store } from "../keyspace/pages.ts";
import type { History } from "./history.ts";

async function hasKeys(
  store: Store,
  name: string,
  history: History | undefined,
  { isPrefix = false } = {},
): Promise<boolean> {
  const range = (isPrefix ? prefixRange : singleKeyRange)(name);
  if ((await new PinnedReader(store).count(range)) > 0) return true;
  for await (const _ of history?.changes(range, { limit: 1 }) ?? []) return true;
  return false;
}

/** Called when a command found nothing for `name`. Throws if `name` is a prefix rather than a key. */
export async function rejectIfPrefix(store: Store, name: string, history?: History): Promise<void> {
  if (await hasKeys(store, name, history)) return;
  const isDirectory =
    name.endsWith("/") ||
    (await hasKeys(store, `${name}/`, history, { isPrefix: true }).catch((error: unknown) => {
      // The user's roles may cover only the key.
      if (error instanceof EtcdError) return false;
      throw error;
    }));
  if (!isDirectory) return;
  const message = `key ${formatKey(toBytes(name))} not found; to match keys with this prefix, add --prefix`;
  throw commandError(message);
}
