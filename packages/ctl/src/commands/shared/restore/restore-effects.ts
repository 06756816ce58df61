/** Finds what a live restore would undo besides keys: changes to users and roles, and purges. */
import { retryTransient } from "@kvorum/client";
import {
  EtcdError,
  EtcdErrors,
  GrpcCode,
  hasStatus,
  type RestoreAccount,
  type RestoreContents,
  type RestorePurge,
  type RestoreResponse,
} from "@kvorum/proto";
import type { PurgedVersions, RestoredState, SnapshotContents } from "@kvorum/server/offline";
import type { CommandContext } from "../../../command.ts";
import { prefixRange } from "../../../input/key-range.ts";
import { readPages, retryOnCompaction, type Store } from "../../../keyspace/pages.ts";
import { formatKey } from "../../../printers/format-key.ts";

const LABELS = {
  usersBroughtBack: "Deleted users that come back",
  usersRemoved: "Users that are removed",
  passwordsReverted: "Users whose passwords are reverted",
  userRolesReverted: "Users whose roles are reverted",
  rolesBroughtBack: "Deleted roles that come back",
  rolesRemoved: "Roles that are removed",
  permissionsReverted: "Roles whose permissions are reverted",
} as const;

type AccountChange = keyof typeof LABELS;
/** Names and keys, formatted for display. */
export type RestoreEffects = Readonly<Record<AccountChange, readonly string[]>> & PurgedKeys;

interface PurgedKeys {
  readonly purgedKeys: readonly string[];
  /** The keys whose purged version is not the current one in the backup, so that it only reaches the disks. */
  readonly unreadableKeys: readonly string[];
}

const ACCOUNT_CHANGES = Object.keys(LABELS) as AccountChange[];
const KEYS_SHOWN = 20;
const PREVIEW_LIMIT_MS = 15_000;

/** Changes nothing. Fails if a member lacks the space for a file of `totalBytes`, unless that is 0. */
export function requestPreview(
  { client, call }: Store,
  totalBytes: number,
): Promise<RestoreResponse> {
  const request = { id: "0".repeat(16), preview: { totalBytes } };
  return retryTransient(
    { timeoutMs: PREVIEW_LIMIT_MS },
    () => call((options) => client.backup.restore(request, options)),
    "overloaded",
  );
}

function compareAccounts(
  current: readonly RestoreAccount[],
  restored: readonly RestoreAccount[],
  kept: readonly string[],
): Record<"added" | "removed" | "password" | "grants", string[]> {
  const byName = (accounts: readonly RestoreAccount[]): Map<string, RestoreAccount> =>
    new Map(accounts.map((account) => [account.name, account]));
  const [before, after] = [byName(current), byName(restored)];
  const names = [...new Set([...before.keys(), ...after.keys()])].sort();
  const select = (test: (old?: RestoreAccount, next?: RestoreAccount) => boolean): string[] =>
    names
      .filter((name) => !kept.includes(name) && test(before.get(name), after.get(name)))
      .map((name) => formatKey(Buffer.from(name)));
  const differingIn = (field: keyof RestoreAccount): string[] =>
    select((old, next) => old !== undefined && next !== undefined && old[field] !== next[field]);
  return {
    added: select((old) => old === undefined),
    removed: select((_old, next) => next === undefined),
    password: differingIn("passwordDigest"),
    grants: differingIn("grantsDigest"),
  };
}

/**
 * Returns the keys whose version was no longer current at the purge. If that revision is compacted, every version that
 * is not current today counts, because a missed secret is worse than a needless warning.
 */
async function findOverwritten(
  store: Store,
  { key, rangeEnd, revision }: RestorePurge,
  live: ReadonlyMap<string, number>,
): Promise<string[]> {
  const compareAt = async (at: number): Promise<string[]> => {
    const remaining = new Map(live);
    for await (const { kvs } of readPages(
      store,
      { key, rangeEnd },
      { revision: at, keysOnly: true },
    )) {
      for (const kv of kvs) {
        const name = Buffer.from(kv.key).toString("latin1");
        if (remaining.get(name) === kv.modRevision) remaining.delete(name);
      }
    }
    return [...remaining.keys()];
  };
  if (live.size === 0) return [];
  return compareAt(revision).catch((error: unknown) => {
    if (!hasStatus(error, EtcdErrors.compacted)) throw error;
    return retryOnCompaction(() => compareAt(0));
  });
}

async function findPurgedKeys(
  store: Store,
  purged: readonly PurgedVersions[],
): Promise<PurgedKeys> {
  const [all, current] = [new Set<string>(), new Set<string>()];
  for (const { purge, superseded, live } of purged) {
    const overwritten = await findOverwritten(store, purge, live);
    for (const key of overwritten) current.add(key);
    for (const key of [...superseded, ...overwritten]) all.add(key);
  }
  const format = (keys: string[]): string[] =>
    keys.sort().map((key) => formatKey(Buffer.from(key, "latin1")));
  return {
    purgedKeys: format([...all]),
    unreadableKeys: format([...all].filter((key) => !current.has(key))),
  };
}

export async function findEffects(
  store: Store,
  cluster: RestoreContents,
  snapshot: SnapshotContents,
  keepUsers: boolean,
): Promise<RestoreEffects> {
  const restored = keepUsers ? cluster : snapshot;
  const users = compareAccounts(cluster.users, restored.users, cluster.keptUsers);
  const roles = compareAccounts(cluster.roles, restored.roles, cluster.keptRoles);
  return {
    usersBroughtBack: users.added,
    usersRemoved: users.removed,
    passwordsReverted: users.password,
    userRolesReverted: users.grants,
    rolesBroughtBack: roles.added,
    rolesRemoved: roles.removed,
    permissionsReverted: roles.grants,
    ...(await findPurgedKeys(store, snapshot.purged)),
  };
}

export function changesAccounts(effects: RestoreEffects | undefined): boolean {
  return ACCOUNT_CHANGES.some((change) => effects?.[change].length !== 0);
}

function listKeys(keys: readonly string[]): string {
  const more = keys.length > KEYS_SHOWN ? ` and ${keys.length - KEYS_SHOWN} more` : "";
  return `${keys.slice(0, KEYS_SHOWN).join(", ")}${more}`;
}

function formatPurged({ purgedKeys, unreadableKeys }: PurgedKeys): string[] {
  const unreadable = new Set(unreadableKeys);
  const readable = purgedKeys.filter((key) => !unreadable.has(key));
  const lines: string[] = [];
  if (readable.length > 0) {
    lines.push(
      `Warning: purged values come back for ${listKeys(readable)}; delete and purge them again after the restore`,
    );
  }
  if (unreadable.size > 0) {
    lines.push(
      `Warning: purged earlier versions of ${listKeys(unreadableKeys)} come back to the members' disks, ` +
        "where clients cannot read them; if they were erased, repeat history purge --erase after the restore",
    );
  }
  return lines;
}

export function formatEffects(effects: RestoreEffects): string[] {
  const changes = ACCOUNT_CHANGES.filter((change) => effects[change].length > 0);
  return [
    ...changes.map((change) => `${LABELS[change]}: ${effects[change].join(", ")}`),
    ...formatPurged(effects),
  ];
}

/** A field is null if it is unknown. */
export function effectFields(
  effects: RestoreEffects | undefined,
): Record<string, readonly string[] | null> {
  const names = [...ACCOUNT_CHANGES, "purgedKeys"] as const;
  return Object.fromEntries(names.map((name) => [name, effects?.[name] ?? null]));
}

/** Returns the cluster's purges, or why they cannot be read. */
async function readPurges(store: Store): Promise<readonly RestorePurge[] | string> {
  try {
    return (await requestPreview(store, 0)).contents?.purges ?? "the endpoint does not report them";
  } catch (error) {
    if (hasStatus(error, EtcdErrors.permissionDenied)) return "that requires the root role";
    if (!(error instanceof EtcdError)) throw error;
    // etcd has no purges.
    if (error.code === GrpcCode.Unimplemented) return [];
    if (error.code === GrpcCode.FailedPrecondition) return `the endpoint refuses: ${error.message}`;
    throw error;
  }
}

/** Names the purged values that writing back `--prefix` would bring back. */
export async function warnAboutPurgedPrefix(
  { flags, io, session }: CommandContext,
  state: Pick<RestoredState, "contents">,
): Promise<void> {
  const store = await session();
  const purges = await readPurges(store);
  if (typeof purges === "string") {
    io.err(`Warning: cannot check whether purged values come back, because ${purges}\n`);
    return;
  }
  const prefix = flags.string("prefix");
  const start = prefix === "" ? "" : Buffer.from(prefixRange(prefix).key).toString("latin1");
  // Only live keys are written back.
  const purged = state.contents(purges).purged.map(({ purge, live }) => ({
    purge,
    superseded: new Set<string>(),
    live: new Map([...live].filter(([key]) => key.startsWith(start))),
  }));
  for (const line of formatPurged(await findPurgedKeys(store, purged))) io.err(`${line}\n`);
}
