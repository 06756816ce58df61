/** Names of things that are there now, for completion. */
import { Auth, CLUSTER_SETTINGS } from "@kvorum/proto";
import { contextsPath, readContexts } from "../contexts/context-file.ts";
import { fromBytes } from "../go/byte-string.ts";
import type { NamedThing } from "../grammar/command-spec.ts";
import type { Host } from "../host/host.ts";
import { type KeyRange, prefixEnd, withPrefix } from "../input/key-range.ts";
import { FolderNames } from "../keyspace/directories.ts";
import { after, PinnedReader } from "../keyspace/pages.ts";
import { hexId, leaseId } from "../printers/rows.ts";
import type { Session } from "../session/session.ts";
import { canBeTyped } from "./can-be-typed.ts";

/** A shell asks before it shows more. */
const NAMES_MAX = 100;

/**
 * Keys and folders that begin with `text`, up to the next "/". If there are too many, `text` itself is among them: a shell
 * then shows the list and adds nothing that only the first ones have in common.
 */
async function keys(store: Session, text: string): Promise<readonly string[]> {
  const folders = new FolderNames(text.slice(0, text.lastIndexOf("/") + 1), "/");
  const reader = new PinnedReader(store);
  const found = new Set<string>();
  let rest: KeyRange | undefined = withPrefix(text);
  while (rest !== undefined) {
    const { kvs, more } = await reader.page(rest, true);
    for (const { key } of kvs) {
      const name = fromBytes(key.subarray(0, folders.ends(key, 1)[0]));
      if (canBeTyped(name)) found.add(name);
      if (found.size > NAMES_MAX) return [text, ...found];
    }
    const last = kvs.at(-1)?.key;
    rest = more && last !== undefined ? behind(rest, last, folders) : undefined;
  }
  return [...found];
}

/** The rest of the range after a key, or after its whole folder. */
function behind(range: KeyRange, key: Uint8Array, folders: FolderNames): KeyRange | undefined {
  const [end] = folders.ends(key, 1);
  if (end === undefined) return { ...range, key: after(key) };
  const next = prefixEnd(key.subarray(0, end));
  const isLast = Buffer.compare(next, range.rangeEnd) === 0;
  return isLast ? undefined : { ...range, key: next };
}

type Look = (store: Session, text: string) => Promise<readonly string[]>;

const LOOKS: Readonly<Record<Exclude<NamedThing, "context" | "setting">, Look>> = {
  key: keys,
  member: async ({ client, call }) => {
    const { members } = await call((limits) => client.cluster.memberList(limits));
    return members.map(({ ID, name }) => name || hexId(ID)); // A member that never started has no name.
  },
  lease: async ({ client, call }) => {
    const { leases } = await call((limits) => client.lease.leases(limits));
    return leases.map(({ ID }) => leaseId(ID));
  },
  user: async ({ client, call }) =>
    (await call((limits) => client.call(Auth.userList, {}, limits))).users,
  role: async ({ client, call }) =>
    (await call((limits) => client.call(Auth.roleList, {}, limits))).roles,
};

function contexts({ env }: Host): readonly string[] {
  const path = contextsPath(env);
  return path === undefined ? [] : [...(readContexts(path)?.all.keys() ?? [])];
}

/** Opens the session only for what the cluster knows. */
export async function liveNames(
  thing: NamedThing,
  text: string,
  { host, open }: { readonly host: Host; readonly open: () => Promise<Session> },
): Promise<readonly string[]> {
  if (thing === "setting") return CLUSTER_SETTINGS;
  return thing === "context" ? contexts(host) : LOOKS[thing](await open(), text);
}
