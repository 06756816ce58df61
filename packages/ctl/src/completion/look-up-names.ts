/** Looks up the names of existing keys, members, leases, users, roles and contexts for completion. */
import {
  Auth,
  BACKUP_SETTINGS,
  CLUSTER_SETTINGS,
  contextsPath,
  type KeyRange,
  prefixEnd,
} from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import { readContexts } from "../contexts/context-file.ts";
import type { ResourceKind } from "../grammar/command-spec.ts";
import type { Io } from "../io/io.ts";
import { prefixRange } from "../input/key-range.ts";
import { DirectorySplitter } from "../keyspace/directories.ts";
import { nextKey, PinnedReader } from "../keyspace/pages.ts";
import { hexId, leaseId } from "../printers/table-data.ts";
import type { Session } from "../session/session.ts";
import { isPrintable } from "./shell-line.ts";

/** Shells prompt before they list more candidates than this. */
const NAMES_MAX = 100;

/**
 * Returns the keys and directories that start with `text`, up to the next "/". A truncated list also includes `text`
 * itself. Otherwise the shell would insert the common prefix of the listed names, which the omitted names may not
 * share.
 */
async function listKeys(store: Session, text: string): Promise<readonly string[]> {
  const splitter = new DirectorySplitter(text.slice(0, text.lastIndexOf("/") + 1), "/");
  const reader = new PinnedReader(store);
  const names = new Set<string>();
  let rest: KeyRange | undefined = prefixRange(text);
  while (rest !== undefined) {
    const { kvs, more } = await reader.page(rest, { keysOnly: true });
    for (const { key } of kvs) {
      const name = fromBytes(key.subarray(0, splitter.ends(key, 1)[0]));
      if (isPrintable(name)) names.add(name);
      if (names.size > NAMES_MAX) return [text, ...names];
    }
    const last = kvs.at(-1)?.key;
    rest = more && last !== undefined ? rangeAfter(rest, last, splitter) : undefined;
  }
  return [...names];
}

/** Returns the rest of the range after `key`, skipping the key's directory if it is in one. */
function rangeAfter(
  range: KeyRange,
  key: Uint8Array,
  splitter: DirectorySplitter,
): KeyRange | undefined {
  const [end] = splitter.ends(key, 1);
  if (end === undefined) return { ...range, key: nextKey(key) };
  const next = prefixEnd(key.subarray(0, end));
  const isLast = Buffer.compare(next, range.rangeEnd) === 0;
  return isLast ? undefined : { ...range, key: next };
}

type Lookup = (store: Session, text: string) => Promise<readonly string[]>;

const LOOKUPS: Readonly<Record<Exclude<ResourceKind, "context" | "setting">, Lookup>> = {
  key: listKeys,
  member: async ({ client, call }) => {
    const { members } = await call((options) => client.cluster.memberList(options));
    // The list has no name for a member that has not started, and only Kvorum reports it.
    const added = members.some(({ name }) => name === "")
      ? await call((options) => client.cluster.memberNames(options)).catch(() => undefined)
      : undefined;
    return members.map(
      ({ ID, name }) => name || added?.names.find(({ id }) => id === ID)?.name || hexId(ID),
    );
  },
  lease: async ({ client, call }) => {
    const { leases } = await call((options) => client.lease.leases(options));
    return leases.map(({ ID }) => leaseId(ID));
  },
  user: async ({ client, call }) =>
    (await call((options) => client.call(Auth.userList, {}, options))).users,
  role: async ({ client, call }) =>
    (await call((options) => client.call(Auth.roleList, {}, options))).roles,
};

function listContexts({ env }: Io): readonly string[] {
  const path = contextsPath(env);
  return path === undefined ? [] : [...(readContexts(path)?.all.keys() ?? [])];
}

/** Opens the session only for names that are stored in the cluster. */
export async function lookUpNames(
  resource: ResourceKind,
  text: string,
  { io, open }: { readonly io: Io; readonly open: () => Promise<Session> },
): Promise<readonly string[]> {
  if (resource === "setting") return [...CLUSTER_SETTINGS, ...BACKUP_SETTINGS];
  return resource === "context" ? listContexts(io) : LOOKUPS[resource](await open(), text);
}
