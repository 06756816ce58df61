/** Finds the point to which an undo returns. */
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
  /** The revision of the key that is to be undone: 0 if it was deleted. */
  readonly modRevision: number;
}

/** The revision before the last change of a key. */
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
    `there is no key ${shown(key)}, and no deletion of it is known`,
  );
}
