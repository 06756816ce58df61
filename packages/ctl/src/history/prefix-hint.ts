/** Distinguishes a prefix that was given without `--prefix` from a key that has no history. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { EtcdError } from "@kvorum/proto";
import { toBytes } from "../go/byte-string.ts";
import { oneKey, withPrefix } from "../input/key-range.ts";
import { shown } from "../printers/key-text.ts";
import { PinnedReader, type Store } from "../keyspace/pages.ts";
import type { Past } from "./history.ts";

async function hasKeys(
  store: Store,
  name: string,
  past: Past | undefined,
  isPrefix: boolean,
): Promise<boolean> {
  const range = (isPrefix ? withPrefix : oneKey)(name);
  if ((await new PinnedReader(store).count(range)) > 0) return true;
  for await (const _ of past?.changes(range, { limit: 1 }) ?? []) return true;
  return false;
}

/** Called when a command found nothing for `name`. Throws if `name` is a prefix rather than a key. */
export async function refuseFolder(store: Store, name: string, past?: Past): Promise<void> {
  if (await hasKeys(store, name, past, false)) return;
  const isFolder =
    name.endsWith("/") ||
    (await hasKeys(store, `${name}/`, past, true).catch((error: unknown) => {
      // The user's roles may cover only the key.
      if (error instanceof EtcdError) return false;
      throw error;
    }));
  if (!isFolder) return;
  const text = `key ${shown(toBytes(name))} not found; to match keys with this prefix, add --prefix`;
  throw new CtlError(ExitCode.error, text);
}
