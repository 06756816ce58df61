/** Reads what restoring a snapshot could bring back: its users and roles, and versions that have since been purged. */
import { KeyValue, type RestoreAccount, type RestorePurge, Role, User } from "@kvorum/proto";
import {
  type Accounts,
  describeAccounts,
  describeRole,
  describeUser,
} from "../../auth/account-digests.ts";
import { BUCKET_NAME } from "../buckets/names.ts";
import { FileSource } from "../../../base/env/random-access-source.ts";
import type { FileSystem } from "../../../base/env/file-system.ts";
import { bytesToKey } from "../../../base/lib/bytes.ts";
import type { StateMachine } from "../../state/state-machine.ts";
import { type KeyInterval, toKeyInterval } from "../../mvcc/key-interval.ts";
import { isTombstoneKey, revisionMain } from "../../mvcc/revision.ts";
import { walkSnapshot } from "./read-snapshot.ts";

/** A snapshot's versions in the range of one purge. Keys are latin1 strings. */
export interface PurgedVersions {
  readonly purge: RestorePurge;
  /** The keys with a version that the snapshot itself shows as overwritten or deleted before the purge. */
  readonly superseded: Set<string>;
  /**
   * The modification revisions of the live keys, if the snapshot precedes the purge. Such a version was purged unless it
   * was still current at the purge.
   */
  readonly live: Map<string, number>;
}

export interface SnapshotContents extends Accounts {
  readonly purged: readonly PurgedVersions[];
}

class PurgeMatcher {
  readonly #all: PurgedVersions[];
  /** Most purges name one key, and every version in the snapshot is matched. */
  readonly #byKey = new Map<string, PurgedVersions>();
  readonly #ranges: [KeyInterval, PurgedVersions][] = [];

  constructor(purges: readonly RestorePurge[]) {
    this.#all = purges.map((purge) => ({ purge, superseded: new Set(), live: new Map() }));
    for (const versions of this.#all) {
      const keys = toKeyInterval(versions.purge.key, versions.purge.rangeEnd);
      const isIndexed = keys.end === `${keys.start}\0` && !this.#byKey.has(keys.start);
      if (isIndexed) this.#byKey.set(keys.start, versions);
      else this.#ranges.push([keys, versions]);
    }
  }

  /** The versions of each key must be added oldest first. */
  add(key: string, main: number, isTombstone: boolean): void {
    const record = ({ purge, superseded, live }: PurgedVersions): void => {
      if (main > purge.revision) return;
      if (live.has(key)) superseded.add(key);
      if (isTombstone) live.delete(key);
      else live.set(key, main);
    };
    const single = this.#byKey.get(key);
    if (single !== undefined) record(single);
    for (const [{ start, end }, versions] of this.#ranges) {
      if (key >= start && (end === undefined || key < end)) record(versions);
    }
  }

  finish(snapshotRevision: number): PurgedVersions[] {
    for (const { purge, live } of this.#all) {
      if (snapshotRevision >= purge.revision) live.clear();
    }
    return this.#all.filter(({ superseded, live }) => superseded.size + live.size > 0);
  }
}

export async function readFileContents(
  fs: FileSystem,
  path: string,
  purges: readonly RestorePurge[],
): Promise<SnapshotContents> {
  const users: RestoreAccount[] = [];
  const roles: RestoreAccount[] = [];
  const matcher = new PurgeMatcher(purges);
  let revision = 0;
  await using source = await FileSource.open(fs, path);
  await walkSnapshot(source, (bucket, { key, value }) => {
    if (bucket === BUCKET_NAME.authUsers) {
      users.push(describeUser(User.decode(value)));
    } else if (bucket === BUCKET_NAME.authRoles) {
      roles.push(describeRole(Buffer.from(key).toString(), Role.decode(value).keyPermission));
    } else if (bucket === BUCKET_NAME.key && purges.length > 0) {
      revision = revisionMain(key);
      matcher.add(bytesToKey(KeyValue.decode(value).key), revision, isTombstoneKey(key));
    }
  });
  return { users, roles, purged: matcher.finish(revision) };
}

export function readStateContents(
  { auth, store }: Pick<StateMachine, "auth" | "store">,
  purges: readonly RestorePurge[],
): SnapshotContents {
  const matcher = new PurgeMatcher(purges);
  if (purges.length > 0) {
    store.state.index.visit("", undefined, (key, versions) => {
      for (let i = 0; i < versions.length; i++) {
        matcher.add(key, versions.mainAt(i), versions.versionAt(i) === 0);
      }
      return true;
    });
  }
  return { ...describeAccounts(auth), purged: matcher.finish(store.currentRevision) };
}
