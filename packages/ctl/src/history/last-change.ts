/** Finds the revision that an undo restores. */
import { CtlError } from "../ctl-error.ts";
import { ExitCode } from "../exit-codes.ts";
import { fromBytes } from "../go/byte-string.ts";
import type { KeyRange } from "../input/key-range.ts";
import { shown } from "../printers/key-text.ts";
import type { Store } from "../keyspace/pages.ts";
import { refuseFolder } from "./prefix-hint.ts";
import type { Past } from "./history.ts";

export interface Target {
  readonly revision: number;
  /** The mod revision of the change to undo, or 0 if the key was deleted. */
  readonly modRevision: number;
}

/** Returns the revision just before the last change of a key. */
export async function beforeLastChange(store: Store, past: Past, range: KeyRange): Promise<Target> {
  const { key } = range;
  const { kvs } = await store.call((limits) =>
    store.client.kv.range({ key, keysOnly: true }, limits),
  );
  const [present] = kvs;
  if (present !== undefined) {
    return { revision: present.modRevision - 1, modRevision: present.modRevision };
  }
  for await (const deletion of past.changes(range, { limit: 1 })) {
    return { revision: deletion.revision - 1, modRevision: 0 };
  }
  await refuseFolder(store, fromBytes(key), past);
  throw new CtlError(
    ExitCode.error,
    `key ${shown(key)} not found, and no deletion of it is recorded`,
  );
}
