/** Decides whether the name given to `history purge` is one key or a prefix. */
import { EtcdError, EtcdErrors } from "@kvorum/proto";
import { CtlError } from "../../ctl-error.ts";
import { ExitCode } from "../../exit-codes.ts";
import { toBytes } from "../../go/byte-string.ts";
import type { Host } from "../../host/host.ts";
import { type KeyRange, oneKey, withPrefix } from "../../input/key-range.ts";
import { shown } from "../../printers/key-text.ts";
import type { Session } from "../../session/session.ts";

export interface PurgeScope {
  readonly isExact: boolean;
  readonly range: KeyRange;
  /** For sentences: "the key a", "all keys that begin with a". */
  readonly text: string;
}

function exactScope(name: string): PurgeScope {
  return { isExact: true, range: oneKey(name), text: `the key ${shown(toBytes(name))}` };
}

export function prefixScope(name: string): PurgeScope {
  const text = name === "" ? "all keys" : `all keys that begin with ${shown(toBytes(name))}`;
  return { isExact: false, range: withPrefix(name), text };
}

/** Refuses a mistyped name, whose purge would report a secret as gone that it has not touched. */
export async function knownKeyScope(name: string, session: Session): Promise<PurgeScope> {
  const scope = exactScope(name);
  if ((await isKnown(scope.range, session)) !== false) return scope;
  const remedy = "check the name, or give --prefix for a folder or a key whose history has expired";
  throw new CtlError(
    ExitCode.error,
    `neither the store nor the history has ${scope.text}; ${remedy}`,
  );
}

/** Without a flag, a known key means only itself, so that purging `/db/password` spares `/db/password2`. */
export async function inferScope(name: string, session: Session, host: Host): Promise<PurgeScope> {
  const [exact, prefix] = [exactScope(name), prefixScope(name)];
  if (name.endsWith("/")) return prefix;
  const isKey = await isKnown(exact.range, session);
  if (isKey === undefined) {
    host.err(
      `note: you may not read ${exact.text}, so its name is taken as a prefix; --exact purges only the key\n`,
    );
  }
  if (isKey !== true) return prefix;
  const longer = { ...prefix.range, key: Buffer.concat([exact.range.key, Buffer.of(0)]) };
  // The purge does not depend on the note, whose query may time out on a large prefix.
  if ((await isKnown(longer, session).catch(() => false)) === true) {
    host.err(
      `note: this covers only ${exact.text}; --prefix includes the longer keys that begin with it\n`,
    );
  }
  return exact;
}

/** True if the range has a key now, in the history, or among those purged by name. Undefined if it may not be read. */
function isKnown(range: KeyRange, { client, call }: Session): Promise<boolean | undefined> {
  return call(async (options) => {
    try {
      const parts = client.history.changes({ ...range, limit: 1, keysOnly: true }, options);
      for await (const { purged, changes } of parts) if (purged || changes.length > 0) return true;
      return false;
    } catch (error) {
      if (error instanceof EtcdError && error.is(EtcdErrors.permissionDenied)) return undefined;
      throw error;
    }
  });
}
