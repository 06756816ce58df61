/** Decides whether the name given to `history purge` is one key or a prefix. */
import { EtcdError, EtcdErrors, Event_EventType, hasStatus, type KeyRange } from "@kvorum/proto";
import { toBytes } from "@kvorum/proto/go";
import { commandError } from "../../ctl-error.ts";
import type { Io } from "../../io/io.ts";
import { singleKeyRange, prefixRange } from "../../input/key-range.ts";
import { formatKey } from "../../printers/format-key.ts";
import type { Session } from "../../session/session.ts";

export interface PurgeScope {
  readonly isExact: boolean;
  readonly range: KeyRange;
  /** A description for messages, such as "the key a" or "all keys that begin with a". */
  readonly text: string;
}

function exactScope(name: string): PurgeScope {
  return {
    isExact: true,
    range: singleKeyRange(name),
    text: `the key ${formatKey(toBytes(name))}`,
  };
}

export function prefixScope(name: string): PurgeScope {
  const text = name === "" ? "all keys" : `all keys that begin with ${formatKey(toBytes(name))}`;
  return { isExact: false, range: prefixRange(name), text };
}

/**
 * Returns the scope for `--exact`. Throws if the key is unknown, because purging a mistyped name would report success
 * and leave the secret in place.
 */
export async function knownKeyScope(name: string, session: Session): Promise<PurgeScope> {
  const scope = exactScope(name);
  if ((await isKnown(scope.range, session)) !== false) return scope;
  const hint =
    "check the name, or use --prefix for a prefix or for a key whose history has expired";
  throw commandError(`${scope.text} was not found in the store or the history; ${hint}`);
}

/**
 * Without a flag, a known key selects only itself, because a purge cannot be undone. `checkLongerKeys` then reports
 * whether that was all that the name can have meant.
 */
export async function inferScope(name: string, session: Session, io: Io): Promise<PurgeScope> {
  const [exact, prefix] = [exactScope(name), prefixScope(name)];
  if (name.endsWith("/")) return prefix;
  const isKey = await isKnown(exact.range, session);
  if (isKey === "hidden") {
    throw commandError(
      `${exact.text} may be in history that this user cannot read; pass --exact or --prefix`,
    );
  }
  if (isKey === undefined) {
    io.err(
      `note: no read permission for ${exact.text}, so the name is treated as a prefix; use --exact to purge only the key\n`,
    );
  }
  // This is not an error, because a repeated purge of deleted keys finds none either.
  if (isKey === false && (await isKnown(prefix.range, session)) === false) {
    io.err(
      `warning: no key in the store or the history begins with ${formatKey(toBytes(name))}; check the name\n`,
    );
  }
  return isKey === true ? exact : prefix;
}

/** Returns an error if longer keys that begin with `name` may have old versions, because success could leave a secret readable. */
export async function checkLongerKeys(
  name: string,
  { client }: Session,
): Promise<string | undefined> {
  const { key, rangeEnd } = prefixRange(name);
  const request = {
    key: Buffer.concat([key, Buffer.of(0)]),
    rangeEnd,
    keysOnly: true,
    prevKv: true,
  };
  const remedy = "pass --prefix to purge them too, or --exact to keep them";
  try {
    // This ignores --command-timeout, because the prefix may have many keys.
    for await (const { reach, changes } of client.history.changes(request)) {
      if (reach?.restricted === true) {
        return `longer keys may keep old versions that this user cannot read; ${remedy}`;
      }
      for (const { type, kv, prevKv } of changes.flatMap(({ event }) => event ?? [])) {
        if (prevKv === undefined && type !== Event_EventType.DELETE) continue;
        return `longer keys such as ${formatKey(kv!.key)} keep their old versions; ${remedy}`;
      }
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return `longer keys may keep old versions (${error.message}); ${remedy}`;
  }
}

/**
 * Reports whether the range has a current key, a key in the history, or a key that was purged by name.
 * Returns undefined if the user lacks read permission, and "hidden" if there is no key in the part that the user may read.
 */
function isKnown(
  range: KeyRange,
  { client, call }: Session,
): Promise<boolean | "hidden" | undefined> {
  return call(async (options) => {
    try {
      const parts = client.history.changes({ ...range, limit: 1, keysOnly: true }, options);
      let isRestricted = false;
      for await (const { reach, purged, changes } of parts) {
        if (purged || changes.length > 0) return true;
        isRestricted ||= reach?.restricted === true;
      }
      return isRestricted && "hidden";
    } catch (error) {
      if (hasStatus(error, EtcdErrors.permissionDenied)) return undefined;
      throw error;
    }
  });
}
