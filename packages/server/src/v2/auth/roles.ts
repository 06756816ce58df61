/** v3 roles as the v2 API presents them, with the paths that they may read and write. */
import {
  AuthRoleAddRequest,
  AuthRoleDeleteRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  EtcdErrors,
  type KeyRange,
  Permission,
  Permission_Type,
  prefixRange,
  toKeyRange,
} from "@kvorum/proto";
import type { MemberInterface } from "../../member/interfaces.ts";
import { mapError, V2AuthError } from "./v2-auth-error.ts";

/** The name of both the root role and the root user. */
export const ROOT = "root";

const WILDCARD = "*";
const LEADING_SLASHES = /^\/+/;

export interface Paths {
  readonly read: readonly string[];
  readonly write: readonly string[];
}

/** A role. The field names are those of the v2 JSON format. */
export interface Role {
  readonly role: string;
  readonly permissions: { readonly kv: Paths };
}

export interface RoleChange {
  readonly grant: Paths;
  readonly revoke: Paths;
}

type Access = keyof Paths;
const ACCESS_TYPES: readonly Access[] = ["read", "write"];

const ALL_PATHS: Paths = { read: ["/*"], write: ["/*"] };
const NO_PATHS: Paths = { read: [], write: [] };
const PERMISSION_TYPES: Readonly<Record<Access, Permission_Type>> = {
  read: Permission_Type.READ,
  write: Permission_Type.WRITE,
};

export class Roles {
  readonly #member: MemberInterface;

  constructor(member: MemberInterface) {
    this.#member = member;
  }

  /** Returns all roles, sorted by name. The root role always exists. */
  async list(): Promise<Role[]> {
    const { roles } = await this.#member.roleList();
    const names = [...new Set([...roles, ROOT])].sort();
    return Promise.all(names.map((name) => this.get(name)));
  }

  async get(name: string): Promise<Role> {
    if (name === ROOT) return toRole(name, ALL_PATHS);
    return toRole(name, toPaths(await this.#getPermissions(name)));
  }

  async create(name: string, paths: Paths): Promise<void> {
    checkNotRoot(name);
    checkPaths(paths);
    const exists = new V2AuthError(409, `auth: Role ${name} already exists.`);
    const added = this.#member.changeAuth("authRoleAdd", AuthRoleAddRequest.create({ name }));
    await mapError(EtcdErrors.roleAlreadyExists, exists, added);
    await this.#updatePermissions(name, [], NO_PATHS, paths);
  }

  async update(name: string, { grant, revoke }: RoleChange): Promise<Role> {
    checkNotRoot(name);
    checkPaths(grant);
    const permissions = await this.#getPermissions(name);
    const before = toPaths(permissions);
    const after = {
      read: applyChange("read", before, grant, revoke),
      write: applyChange("write", before, grant, revoke),
    };
    if (ACCESS_TYPES.every((access) => after[access].join("\n") === before[access].join("\n"))) {
      throw new V2AuthError(400, "auth: Role not updated. Use grant/revoke to update the role.");
    }
    await this.#updatePermissions(name, permissions, before, after);
    return this.get(name);
  }

  async delete(name: string): Promise<void> {
    checkNotRoot(name);
    const request = AuthRoleDeleteRequest.create({ role: name });
    const deleted = this.#member.changeAuth("authRoleDelete", request);
    const notFound = new V2AuthError(404, `auth: Role ${name} doesn't exist.`);
    await mapError(EtcdErrors.roleNotFound, notFound, deleted);
  }

  async #getPermissions(name: string): Promise<readonly Permission[]> {
    const role = this.#member.roleGet(name);
    return (await mapError(EtcdErrors.roleNotFound, unknownRole(name), role)).perm;
  }

  /** Updates the permissions of the paths whose access changes, and leaves all others untouched. */
  async #updatePermissions(
    name: string,
    permissions: readonly Permission[],
    before: Paths,
    after: Paths,
  ): Promise<void> {
    const allPaths = new Set([...before.read, ...before.write, ...after.read, ...after.write]);
    for (const path of allPaths) {
      const accessTypes = ACCESS_TYPES.filter((access) => after[access].includes(path));
      const isSame = ACCESS_TYPES.every(
        (access) => before[access].includes(path) === accessTypes.includes(access),
      );
      if (isSame) continue;
      for (const range of patternToRanges(path)) {
        const isGranted = permissions.some((permission) => isSameRange(permission, range));
        if (accessTypes.length > 0) await this.#grant(name, range, accessTypes);
        else if (isGranted) await this.#revoke(name, range);
      }
    }
  }

  /** Replaces any existing permission for the same range. */
  async #grant(name: string, range: KeyRange, accessTypes: readonly Access[]): Promise<void> {
    const [only, ...more] = accessTypes;
    const permType =
      only === undefined || more.length > 0 ? Permission_Type.READWRITE : PERMISSION_TYPES[only];
    const perm = Permission.create({ ...range, permType });
    await this.#member.changeAuth(
      "authRoleGrantPermission",
      AuthRoleGrantPermissionRequest.create({ name, perm }),
    );
  }

  async #revoke(role: string, range: KeyRange): Promise<void> {
    await this.#member.changeAuth(
      "authRoleRevokePermission",
      AuthRoleRevokePermissionRequest.create({ role, ...range }),
    );
  }
}

function toRole(role: string, kv: Paths): Role {
  return { role, permissions: { kv } };
}

function unknownRole(name: string): V2AuthError {
  return new V2AuthError(404, `auth: Role ${name} does not exist.`);
}

function checkNotRoot(name: string): void {
  if (name === ROOT) throw new V2AuthError(403, `auth: Cannot modify role ${name}: is root role.`);
}

function checkPaths(paths: Paths): void {
  if (ACCESS_TYPES.every((access) => !paths[access].includes(""))) return;
  throw new V2AuthError(400, "auth: A path is empty. Use /* for all keys.");
}

/** Omits ranges that cannot be expressed as a path pattern. */
function toPaths(permissions: readonly Permission[]): Paths {
  const pathsWith = (access: Access): string[] => {
    const types = [PERMISSION_TYPES[access], Permission_Type.READWRITE];
    const paths = permissions
      .filter(({ permType }) => types.includes(permType))
      .map(rangeToPattern)
      .filter((path) => path !== undefined);
    return [...new Set(paths)].sort();
  };
  return { read: pathsWith("read"), write: pathsWith("write") };
}

/** Returns the paths that have `access` after the change. Revoking a path that is not granted is ignored. */
function applyChange(access: Access, before: Paths, grant: Paths, revoke: Paths): string[] {
  const after = new Set(before[access]);
  for (const path of normalize(grant[access])) {
    if (after.has(path)) {
      throw new V2AuthError(409, `auth: Granting duplicate ${access} permission ${path}`);
    }
    after.add(path);
  }
  for (const path of normalize(revoke[access])) after.delete(path);
  return [...after].sort();
}

/** Gives each path exactly one leading slash, which is how paths are listed. */
function normalize(paths: readonly string[]): string[] {
  return paths.map((path) => `/${path.replace(/^\/+/, "")}`);
}

function isSameRange(a: KeyRange, b: KeyRange): boolean {
  return Buffer.compare(a.key, b.key) === 0 && Buffer.compare(a.rangeEnd, b.rangeEnd) === 0;
}

/**
 * Returns the key ranges that a pattern maps to. v2 grants permissions on paths, v3 on key ranges. `/app/x` is
 * a single path, and `/app/*` is every path that starts with `/app/`. A key with a leading slash and the same
 * key without it are the same node, so a pattern maps to the ranges of both.
 */
export function patternToRanges(pattern: string): KeyRange[] {
  const path = pattern.replace(LEADING_SLASHES, "");
  if (path === WILDCARD) return [prefixRange("")];
  if (path === "") return [toKeyRange("/")];
  const isPrefix = path.endsWith(WILDCARD);
  const start = isPrefix ? path.slice(0, -WILDCARD.length) : path;
  return [`/${start}`, start].map((key) => (isPrefix ? prefixRange(key) : toKeyRange(key)));
}

/** Returns undefined if no pattern matches exactly this range, such as the range from `a` to `c`. */
export function rangeToPattern(range: KeyRange): string | undefined {
  const start = Buffer.from(range.key).toString();
  const path = start.replace(LEADING_SLASHES, "");
  if (range.rangeEnd.length === 0) return start === "" ? undefined : `/${path}`;
  if (range.rangeEnd.length === 1 && range.rangeEnd[0] === 0) {
    return start === "" || start === "\0" ? `/${WILDCARD}` : undefined;
  }
  const prefix = prefixRange(range.key);
  return Buffer.compare(prefix.rangeEnd, range.rangeEnd) === 0 ? `/${path}${WILDCARD}` : undefined;
}
