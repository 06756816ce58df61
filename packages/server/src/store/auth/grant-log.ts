/**
 * Records when each user got and lost each role, and each role each read permission. Behind a compaction, the history
 * shows a user only the revisions since which the user could read the keys without interruption.
 *
 * Nothing that is applied depends on this log, and whatever is missing from it only hides history. It names the auth
 * revision that it describes, so it is void once an earlier release has changed users or roles.
 */
import { Permission_Type } from "@kvorum/proto";
import { prefixEnd } from "../../base/lib/bytes.ts";
import { partitionPoint } from "../../base/lib/partition-point.ts";
import { intersect, type KeyInterval } from "../mvcc/key-interval.ts";
import { type Backend, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import { type AuthStore, ROOT } from "./auth-store.ts";
import { GrantedKeys, toRanges } from "./granted-keys.ts";

const AUTH_REVISION_KEY = Buffer.from("grantsAuthRevision");
const PREFIX = "grants/";
const USER = "user/";
const ROLE = "role/";

/** An ended grant still proves access if another one has taken its place. The oldest are evicted first. */
const ENDED_GRANTS_MAX = 256;
const DELETED_ROLES_MAX = 256;

/** The auth revision orders the changes between two writes, which share the store's revision. */
type Moment = readonly [authRevision: number, revision: number];

interface Grant {
  /** For a user, the name of a role. For a role, a key range as the JSON text of `[start, end]`. */
  readonly of: string;
  readonly from: Moment;
  readonly to?: Moment;
}

/** Keys that a user could read while the revisions `from` to `to`, inclusive, were current. */
interface Access {
  readonly keys: KeyInterval;
  readonly from: number;
  readonly to: number;
}

/** The user or role that an auth change affects. */
export interface GrantHolder {
  readonly user?: string;
  readonly role?: string;
}

const NEVER: Moment = [Infinity, Infinity];
const ROOT_GRANTS: readonly Grant[] = [{ of: JSON.stringify(["", null]), from: [0, 0] }];

export class GrantLog {
  readonly #backend: Backend;
  readonly #auth: AuthStore;
  /** By `USER` or `ROLE` and the name. Each list has the ended grants first, in the order in which they ended. */
  readonly #grants = new Map<string, readonly Grant[]>();
  #authRevision: number | undefined;

  private constructor(backend: Backend, auth: AuthStore) {
    this.#backend = backend;
    this.#auth = auth;
    this.#authRevision = readJson(backend, buckets.meta, AUTH_REVISION_KEY) as number | undefined;
  }

  static async load(backend: Backend, auth: AuthStore): Promise<GrantLog> {
    const log = new GrantLog(backend, auth);
    const gte = Buffer.from(PREFIX);
    const records = backend.iterate(buckets.meta, { gte, lt: prefixEnd(gte) });
    for await (const entries of entryBatches(records)) {
      for (const [key, value] of entries) {
        const grants = JSON.parse(Buffer.from(value).toString()) as Grant[];
        log.#grants.set(Buffer.from(key).toString().slice(PREFIX.length), grants);
      }
    }
    return log;
  }

  get isRecording(): boolean {
    return this.#authRevision === this.#auth.revision;
  }

  /** Starts over, as if all current grants were made at the store's `revision`. */
  start(revision: number): void {
    for (const holder of this.#grants.keys()) this.#set(holder, []);
    for (const user of this.#auth.userNames) this.#updateUser(user, revision);
    for (const role of this.#auth.roleNames) this.#updateRole(role, revision);
    this.#saveAuthRevision();
  }

  stop(): void {
    if (this.#authRevision === undefined) return;
    this.#authRevision = undefined;
    this.#backend.delete(buckets.meta, AUTH_REVISION_KEY);
  }

  /** Makes an auth change at the store's `revision`, and records its effect on the holder. */
  record({ user, role }: GrantHolder, revision: number, change: () => void): void {
    const { isRecording } = this;
    change();
    if (!isRecording) return;
    if (user !== undefined) this.#updateUser(user, revision);
    if (role !== undefined) this.#updateRole(role, revision);
    if (role !== undefined && !this.#auth.roleExists(role)) this.#onRoleDeleted(role, revision);
    this.#saveAuthRevision();
  }

  /** Returns the revision from which the user could read all the keys until now, or Infinity if there is no proof. */
  readableSince(user: string, keys: KeyInterval): number {
    if (!this.isRecording) return Infinity;
    const accesses = this.#findAccesses(user, keys).sort((a, b) => a.from - b.from);
    let since = Infinity;
    for (;;) {
      const revision = since - 1;
      const held = accesses.filter(({ from, to }) => from <= revision && revision <= to);
      const isLacking = (last: number): boolean =>
        !new GrantedKeys(held.slice(0, last + 1).map((access) => access.keys)).covers(keys);
      // The oldest accesses that suffice were all held from the start of the newest of them.
      const newest = held[partitionPoint(held.length, isLacking)];
      if (newest === undefined) return since;
      since = newest.from;
    }
  }

  #findAccesses(user: string, wanted: KeyInterval): Access[] {
    const accesses: Access[] = [];
    for (const role of this.#grants.get(USER + user) ?? []) {
      const permissions = role.of === ROOT ? ROOT_GRANTS : this.#grants.get(ROLE + role.of);
      for (const permission of permissions ?? []) {
        const [start, end] = JSON.parse(permission.of) as [string, string | null];
        const keys = intersect({ start, end: end ?? undefined, isPoint: false }, wanted);
        const from = role.from[0] > permission.from[0] ? role.from : permission.from;
        const [roleTo, permissionTo] = [role.to ?? NEVER, permission.to ?? NEVER];
        const to = roleTo[0] < permissionTo[0] ? roleTo : permissionTo;
        if (keys !== undefined && from[0] < to[0])
          accesses.push({ keys, from: from[1], to: to[1] });
      }
    }
    return accesses;
  }

  /** A user that is created again under the same name inherits nothing. */
  #updateUser(name: string, revision: number): void {
    if (this.#auth.hasUser(name)) this.#update(USER + name, this.#auth.user(name).roles, revision);
    else this.#set(USER + name, []);
  }

  #updateRole(name: string, revision: number): void {
    const permissions = this.#auth.roleExists(name) ? this.#auth.rolePermissions(name) : [];
    const ranges = toRanges(permissions, Permission_Type.READ).map(({ start, end }) =>
      JSON.stringify([start, end ?? null]),
    );
    this.#update(ROLE + name, ranges, revision);
  }

  #onRoleDeleted(role: string, revision: number): void {
    const deleted: { holder: string; authRevision: number }[] = [];
    for (const [holder, grants] of this.#grants) {
      if (holder.startsWith(USER)) {
        const hadRole = grants.some(({ of, to }) => of === role && to === undefined);
        if (hadRole) this.#updateUser(holder.slice(USER.length), revision);
      } else if (!this.#auth.roleExists(holder.slice(ROLE.length))) {
        deleted.push({ holder, authRevision: grants.at(-1)!.to![0] });
      }
    }
    deleted.sort((a, b) => b.authRevision - a.authRevision);
    for (const { holder } of deleted.slice(DELETED_ROLES_MAX)) this.#set(holder, []);
  }

  /** Ends the holder's grants that are not in `current`, and adds those that are new. */
  #update(holder: string, current: readonly string[], revision: number): void {
    const now: Moment = [this.#auth.revision, revision];
    const added = new Set(current);
    const ended: Grant[] = [];
    const held: Grant[] = [];
    for (const grant of this.#grants.get(holder) ?? []) {
      if (grant.to === undefined && added.delete(grant.of)) held.push(grant);
      else ended.push({ ...grant, to: grant.to ?? now });
    }
    for (const of of added) held.push({ of, from: now });
    this.#set(holder, [...ended.slice(-ENDED_GRANTS_MAX), ...held]);
  }

  #set(holder: string, grants: readonly Grant[]): void {
    const key = Buffer.from(PREFIX + holder);
    if (grants.length > 0) {
      this.#grants.set(holder, grants);
      this.#backend.put(buckets.meta, key, Buffer.from(JSON.stringify(grants)));
    } else if (this.#grants.delete(holder)) {
      this.#backend.delete(buckets.meta, key);
    }
  }

  #saveAuthRevision(): void {
    this.#authRevision = this.#auth.revision;
    this.#backend.put(buckets.meta, AUTH_REVISION_KEY, Buffer.from(String(this.#authRevision)));
  }
}
