/**
 * Users, roles and the auth-enabled flag. This state is replicated and changes only when entries are applied.
 * Permission checks depend on nothing else, so all members reach the same result. A rejected change or a failed check
 * throws an `EtcdError` and leaves the state unchanged.
 */
import {
  EtcdError,
  EtcdErrors,
  type EtcdStatus,
  type Permission,
  Permission_Type,
  Role,
  User,
} from "@kvorum/proto";
import { compareBytes } from "../../base/lib/bytes.ts";
import { type KeyInterval, toKeyInterval } from "../mvcc/key-interval.ts";
import type { Backend } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { entryBatches } from "../storage/entry-batches.ts";
import { type AuthState, decodeAuth, encodeAuth } from "./auth-records.ts";
import { type Caller, isMember, isNonUser } from "./caller.ts";
import { GrantedKeys, type KeySet, toRanges } from "./granted-keys.ts";

/** The name of the root user and the root role, which have all permissions. */
export const ROOT = "root";

/** Maximum length of user and role names. They become keys in a backup, and this is bbolt's key size limit. */
const NAME_BYTES_MAX = 32_768;

const ALL_KEYS: Permission = {
  permType: Permission_Type.READWRITE,
  key: new Uint8Array(0),
  rangeEnd: Buffer.from([0]),
};

export type KeyAccess = "read" | "write";

/** A user's permissions, merged across its roles. */
interface UserPermissions {
  readonly isRoot: boolean;
  readonly read: GrantedKeys;
  readonly write: GrantedKeys;
}

export class AuthStore {
  readonly #backend: Backend;
  readonly #users = new Map<string, User>();
  readonly #roles = new Map<string, Role>();
  /** Cache of merged permissions by user. Cleared on every change. */
  readonly #permissionCache = new Map<string, UserPermissions>();
  #state: AuthState;
  #restrictions = 0;

  private constructor(backend: Backend) {
    this.#backend = backend;
    this.#state = decodeAuth((key) => backend.get(buckets.auth, key));
  }

  static async load(backend: Backend): Promise<AuthStore> {
    const store = new AuthStore(backend);
    for await (const entries of entryBatches(backend.iterate(buckets.authUsers))) {
      for (const [key, value] of entries) store.#users.set(decodeName(key), User.decode(value));
    }
    for await (const entries of entryBatches(backend.iterate(buckets.authRoles))) {
      for (const [key, value] of entries) store.#roles.set(decodeName(key), Role.decode(value));
    }
    return store;
  }

  get isEnabled(): boolean {
    return this.#state.enabled;
  }

  /** The auth revision. Starts at 1 and increases with each change. */
  get revision(): number {
    return this.#state.revision;
  }

  /** Counts the changes since loading that may have taken access away, which are all but the plain additions. */
  get restrictions(): number {
    return this.#restrictions;
  }

  get userCount(): number {
    return this.#users.size;
  }

  get roleCount(): number {
    return this.#roles.size;
  }

  get users(): User[] {
    return [...this.#users.values()];
  }

  /** Sorted in byte order, like all name lists. */
  get userNames(): string[] {
    return sortedNames(this.#users.keys());
  }

  get roleNames(): string[] {
    return sortedNames(this.#roles.keys());
  }

  user(name: string): User {
    return orThrow(this.#users.get(name), EtcdErrors.userNotFound);
  }

  hasUser(name: string): boolean {
    return this.#users.has(name);
  }

  roleExists(name: string): boolean {
    return this.#roles.has(name);
  }

  rolePermissions(role: string): Permission[] {
    const { keyPermission } = orThrow(this.#roles.get(role), EtcdErrors.roleNotFound);
    return role === ROOT ? [ALL_KEYS] : keyPermission;
  }

  /** Throws if the caller is unknown. */
  checkUser(caller: Caller): void {
    this.isRoot(caller);
  }

  /** Like `checkUser`, but also accepts a certificate that names no user. */
  checkAuthenticated(caller: Caller): void {
    if (!isNonUser(caller)) this.checkUser(caller);
  }

  checkRoot(caller: Caller): void {
    if (!this.isRoot(caller)) throw EtcdError.from(EtcdErrors.permissionDenied);
  }

  /** Throws unless the caller has the given access to every key in the range. */
  checkKeys(caller: Caller, access: KeyAccess, range: KeyInterval): void {
    if (this.#findRestriction(caller, access)?.covers(range) !== false) return;
    throw EtcdError.from(EtcdErrors.permissionDenied);
  }

  /** Like `checkKeys`, for individual keys, which are latin1 strings. */
  checkEachKey(caller: Caller, access: KeyAccess, keys: KeySet): void {
    if (isNonUser(caller) && keys[Symbol.iterator]().next().done === true) return;
    if (this.#findRestriction(caller, access)?.hasAll(keys) !== false) return;
    throw EtcdError.from(EtcdErrors.permissionDenied);
  }

  /** Returns the keys to which the caller is restricted, or undefined for root. Throws if the caller is unknown. */
  #findRestriction(caller: Caller, access: KeyAccess): GrantedKeys | undefined {
    if (!this.isEnabled || isMember(caller)) return undefined;
    const permissions = this.#userPermissions(caller);
    return permissions.isRoot ? undefined : permissions[access];
  }

  /**
   * Reports whether the caller has all permissions, which is true of every caller while authentication is
   * disabled. Throws if the caller is unknown.
   */
  isRoot(caller: Caller): boolean {
    return !this.isEnabled || isMember(caller) || this.#userPermissions(caller).isRoot;
  }

  /** True if the user has the role; false for an unknown user. */
  hasRole({ user }: Pick<Caller, "user">, role: string): boolean {
    return this.#users.get(user)?.roles.includes(role) === true;
  }

  /** Idempotent. Does not bump the revision, because users and roles do not change. */
  enable(): void {
    if (this.isEnabled) return;
    const root = orThrow(this.#users.get(ROOT), EtcdErrors.rootUserNotExist);
    if (!root.roles.includes(ROOT)) throw EtcdError.from(EtcdErrors.rootRoleNotExist);
    this.#save({ enabled: true, revision: this.revision });
  }

  /** Idempotent. */
  disable(): void {
    if (this.isEnabled) this.#save({ enabled: false, revision: this.revision + 1 });
  }

  /** `password` is a bcrypt hash, or empty for a user without a password. */
  addUser(name: string, password: Uint8Array, noPassword: boolean): void {
    if (name === "") throw EtcdError.from(EtcdErrors.userEmpty);
    checkNameLength(name);
    if (this.#users.has(name)) throw EtcdError.from(EtcdErrors.userAlreadyExists);
    const user = { name: Buffer.from(name), password, roles: [], options: { noPassword } };
    this.#add(() => this.#putUser(user));
  }

  deleteUser(name: string): void {
    if (this.isEnabled && name === ROOT) throw EtcdError.from(EtcdErrors.invalidAuthManagement);
    this.user(name);
    this.#users.delete(name);
    this.#backend.delete(buckets.authUsers, Buffer.from(name));
    this.#bumpRevision();
  }

  /** A user created without a password remains passwordless. */
  changePassword(name: string, password: Uint8Array): void {
    const user = this.user(name);
    this.#putUser({ ...user, password: hasNoPassword(user) ? user.password : password });
  }

  /** Idempotent. The root role need not exist. */
  grantRole(name: string, role: string): void {
    const user = this.user(name);
    if (role !== ROOT) this.rolePermissions(role);
    if (!user.roles.includes(role)) {
      this.#add(() => this.#putUser({ ...user, roles: sortedNames([...user.roles, role]) }));
    }
  }

  revokeRole(name: string, role: string): void {
    if (this.isEnabled && name === ROOT && role === ROOT) {
      throw EtcdError.from(EtcdErrors.invalidAuthManagement);
    }
    const user = this.user(name);
    if (!user.roles.includes(role)) throw EtcdError.from(EtcdErrors.roleNotGranted);
    this.#putUser({ ...user, roles: user.roles.filter((other) => other !== role) });
  }

  addRole(name: string): void {
    if (name === "") throw EtcdError.from(EtcdErrors.roleEmpty);
    checkNameLength(name);
    if (this.#roles.has(name)) throw EtcdError.from(EtcdErrors.roleAlreadyExists);
    this.#add(() => this.#putRole({ name: Buffer.from(name), keyPermission: [] }));
  }

  /** Also revokes the role from every user that has it. */
  deleteRole(name: string): void {
    if (this.isEnabled && name === ROOT) throw EtcdError.from(EtcdErrors.invalidAuthManagement);
    this.rolePermissions(name);
    this.#roles.delete(name);
    this.#backend.delete(buckets.authRoles, Buffer.from(name));
    for (const user of this.#users.values()) {
      if (!user.roles.includes(name)) continue;
      this.#writeUser({ ...user, roles: user.roles.filter((role) => role !== name) });
    }
    this.#bumpRevision();
  }

  /**
   * Replaces any existing permission for the same range. With `asEtcd`, it replaces only the first permission with the
   * same start key, as etcd does.
   */
  grantPermission(name: string, permission: Permission | undefined, asEtcd = false): void {
    if (permission === undefined) throw EtcdError.from(EtcdErrors.permissionNotGiven);
    if (!isValidRange(permission)) throw EtcdError.from(EtcdErrors.invalidAuthManagement);
    const role = orThrow(this.#roles.get(name), EtcdErrors.roleNotFound);
    const current = role.keyPermission;
    const first = current.findIndex(({ key }) => compareBytes(key, permission.key) === 0);
    if (asEtcd && first >= 0 && isSameRange(current[first]!, permission)) {
      return this.#putRole({ ...role, keyPermission: current.with(first, permission) });
    }
    const others = asEtcd ? current : current.filter((other) => !isSameRange(other, permission));
    const keyPermission = [...others, permission].sort((a, b) => compareBytes(a.key, b.key));
    const put = (): void => this.#putRole({ ...role, keyPermission });
    if (others.length === current.length) this.#add(put);
    else put();
  }

  revokePermission(name: string, range: Pick<Permission, "key" | "rangeEnd">): void {
    const role = orThrow(this.#roles.get(name), EtcdErrors.roleNotFound);
    const keyPermission = role.keyPermission.filter((other) => !isSameRange(other, range));
    if (keyPermission.length === role.keyPermission.length) {
      throw EtcdError.from(EtcdErrors.permissionNotGranted);
    }
    this.#putRole({ ...role, keyPermission });
  }

  #userPermissions({ user, authRevision }: Caller): UserPermissions {
    if (authRevision === 0) throw EtcdError.from(EtcdErrors.userEmpty);
    if (authRevision < this.revision) throw EtcdError.from(EtcdErrors.authOldRevision);
    let merged = this.#permissionCache.get(user);
    if (merged === undefined) {
      merged = this.#mergePermissions(orThrow(this.#users.get(user), EtcdErrors.permissionDenied));
      this.#permissionCache.set(user, merged);
    }
    return merged;
  }

  /** Returns the ranges in the order of the user's roles and their permissions. */
  grantedRanges({ roles }: User, access: KeyAccess): KeyInterval[] {
    const type = access === "read" ? Permission_Type.READ : Permission_Type.WRITE;
    const permissions = roles.flatMap((role) => this.#roles.get(role)?.keyPermission ?? []);
    return toRanges(permissions, type);
  }

  #mergePermissions(user: User): UserPermissions {
    return {
      isRoot: user.roles.includes(ROOT),
      read: new GrantedKeys(this.grantedRanges(user, "read")),
      write: new GrantedKeys(this.grantedRanges(user, "write")),
    };
  }

  #putUser(user: User): void {
    this.#writeUser(user);
    this.#bumpRevision();
  }

  /** Stores a copy, because request fields would otherwise pin the whole message buffer. */
  #writeUser(user: User): void {
    const name = decodeName(user.name);
    const record = User.encode(user);
    this.#users.set(name, User.decode(record));
    this.#backend.put(buckets.authUsers, Buffer.from(name), record);
  }

  #putRole(role: Role): void {
    const name = decodeName(role.name);
    const record = Role.encode(role);
    this.#roles.set(name, Role.decode(record));
    this.#backend.put(buckets.authRoles, Buffer.from(name), record);
    this.#bumpRevision();
  }

  /** Makes a change that takes no access away. */
  #add(change: () => void): void {
    const restrictions = this.#restrictions;
    change();
    this.#restrictions = restrictions;
  }

  #bumpRevision(): void {
    this.#save({ enabled: this.isEnabled, revision: this.revision + 1 });
  }

  #save(state: AuthState): void {
    this.#state = state;
    this.#restrictions++;
    this.#permissionCache.clear();
    for (const { key, value } of encodeAuth(state)) this.#backend.put(buckets.auth, key, value);
  }
}

/** True if the user can authenticate only with a certificate. */
export function hasNoPassword({ options }: User): boolean {
  return options?.noPassword === true;
}

function orThrow<T>(value: T | undefined, status: EtcdStatus): T {
  if (value === undefined) throw EtcdError.from(status);
  return value;
}

/** Rejects a name over `NAME_BYTES_MAX`, which would crash etcd. */
export function checkNameLength(name: string): void {
  if (Buffer.byteLength(name) > NAME_BYTES_MAX) {
    throw EtcdError.from(EtcdErrors.invalidAuthManagement);
  }
}

function decodeName(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

function sortedNames(names: Iterable<string>): string[] {
  return [...names].sort((a, b) => compareBytes(Buffer.from(a), Buffer.from(b)));
}

function isSameRange(
  a: Pick<Permission, "key" | "rangeEnd">,
  b: Pick<Permission, "key" | "rangeEnd">,
): boolean {
  return compareBytes(a.key, b.key) === 0 && compareBytes(a.rangeEnd, b.rangeEnd) === 0;
}

function isValidRange({ key, rangeEnd }: Permission): boolean {
  if (key.length === 0) return false;
  const { start, end } = toKeyInterval(key, rangeEnd);
  return end === undefined || start < end;
}
