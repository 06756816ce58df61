/**
 * Draws v3 permissions of any shape and changes them through both APIs. Each user's access to every short key is
 * compared before and after each request. The expectations match patterns as text, without the product's ranges.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Permission, Permission_Type, prefixEnd } from "@kvorum/proto";
import * as fc from "fast-check";
import type { AuthStore } from "../../../store/auth/auth-store.ts";
import { GrantedKeys } from "../../../store/auth/granted-keys.ts";
import { caseCount } from "../../../testing/cases.ts";
import type { Role } from "./roles.ts";
import { type AuthServer, PASSWORD, startAuthServer } from "./testing/auth-server.ts";

const ACCESS_TYPES = ["read", "write"] as const;
type Access = (typeof ACCESS_TYPES)[number];
type Paths = Record<Access, string[]>;

/** Keys are latin1 strings. The last character is not UTF-8. */
const CHARACTERS = ["/", "a", "b", "*", "\0", "\xff"];
const extend = (keys: string[]) => keys.flatMap((key) => CHARACTERS.map((last) => key + last));
const KEYS = [CHARACTERS, extend(CHARACTERS), extend(extend(CHARACTERS))].flat();
const ROLES = ["one", "two"];
/** Each role has a user of the same name, whose roles never change. */
const USERS = [...ROLES, "ann", "admin"];

const toBytes = (key: string): Buffer => Buffer.from(key, "latin1");
const anyOf = (characters: string[]) =>
  fc.string({ unit: fc.constantFrom("/", "/", ...characters), minLength: 1, maxLength: 3 });

const anyPermission = fc
  .tuple(
    anyOf(CHARACTERS),
    fc.oneof(fc.constantFrom("", "\0"), fc.constant(undefined), anyOf(CHARACTERS)),
    fc.constantFrom(Permission_Type.READ, Permission_Type.WRITE, Permission_Type.READWRITE),
  )
  .filter(([key, end]) => end === undefined || end <= "\0" || key < end)
  .map(([key, end, permType]) => {
    const rangeEnd = end === undefined ? prefixEnd(toBytes(key)) : toBytes(end);
    return Permission.create({ key: toBytes(key), rangeEnd, permType });
  });

/** A number selects one of the paths that the role lists. */
const anyPathList = fc.array(fc.oneof(fc.nat(), anyOf(CHARACTERS.slice(0, -1))), { maxLength: 2 });
const anyPaths = fc.record({ read: anyPathList, write: anyPathList });
const noPaths = fc.constant({ read: [], write: [] });
const anyRoles = fc.subarray([...ROLES, "root", "unknown"]);
const role = fc.constantFrom(...ROLES);

const anyStep = fc.oneof(
  fc.record({ role, grant: noPaths, revoke: anyPaths }),
  fc.record({ role, grant: anyPaths, revoke: fc.oneof(noPaths, anyPaths) }),
  fc.record({ role, v3Revoke: fc.nat() }),
  fc.record({
    user: fc.constantFrom("ann", "admin", "root"),
    password: fc.constantFrom("", PASSWORD),
    grant: fc.oneof(fc.constant([]), anyRoles),
    revoke: anyRoles,
  }),
);
type Step = typeof anyStep extends fc.Arbitrary<infer T> ? T : never;

const addSlash = (text: string): string => (text.startsWith("/") ? text : `/${text}`);

function matches(pattern: string, key: string): boolean {
  return pattern.endsWith("*") ? key.startsWith(pattern.slice(0, -1)) : key === pattern;
}

/** The manual: a key is the same node with and without its leading slash. */
function names(pattern: string, key: string): boolean {
  return matches(addSlash(pattern), addSlash(key));
}

/** Returns the keys that each user can access, under names such as `ann read`. */
function measureAccess(auth: AuthStore): Map<string, Set<string>> {
  const entries = USERS.flatMap((name) =>
    ACCESS_TYPES.map((access) => {
      const user = auth.user(name);
      const granted = new GrantedKeys(auth.grantedRanges(user, access));
      const keys = user.roles.includes("root") ? KEYS : KEYS.filter((key) => granted.has(key));
      return [`${name} ${access}`, new Set(keys)] as const;
    }),
  );
  return new Map(entries);
}

function checkNothingGranted(auth: AuthStore, before: Map<string, Set<string>>): void {
  for (const [name, keys] of measureAccess(auth)) {
    const gained = [...keys].filter((key) => !before.get(name)!.has(key));
    assert.deepEqual(gained, [], `a revocation granted keys to ${name}`);
  }
}

async function list(server: AuthServer, name: string): Promise<Role["permissions"]["kv"]> {
  const { status, body } = await server.send("GET", `roles/${name}`);
  assert.equal(status, 200);
  return (body as Role).permissions.kv;
}

async function checkListing(server: AuthServer, name: string): Promise<void> {
  const [listed, measured] = [await list(server, name), measureAccess(server.auth)];
  for (const access of ACCESS_TYPES) {
    for (const path of listed[access]) {
      const keys = measured.get(`${name} ${access}`)!;
      const denied = KEYS.filter((key) => matches(path, key) && !keys.has(key));
      assert.deepEqual(denied, [], `${access} access to ${path} is listed`);
    }
  }
}

async function changeRole(server: AuthServer, name: string, grant: Paths, revoke: Paths) {
  const { auth } = server;
  const [before, revision] = [measureAccess(auth), auth.revision];
  const change = { role: name, grant: { kv: grant }, revoke: { kv: revoke } };
  const { status, body } = await server.send("PUT", `roles/${name}`, change);
  if (status !== 200) {
    assert.ok(status === 400 || status === 409, `status ${status}`);
    return assert.equal(auth.revision, revision, "a rejected request changed something");
  }
  if (grant.read.length + grant.write.length === 0) checkNothingGranted(auth, before);
  const [listed, after] = [await list(server, name), measureAccess(auth)];
  assert.deepEqual((body as Role).permissions.kv, listed);
  for (const access of ACCESS_TYPES) {
    const [had, has] = [before.get(`${name} ${access}`)!, after.get(`${name} ${access}`)!];
    for (const key of KEYS) {
      const isIn = (paths: readonly string[]): boolean => paths.some((path) => names(path, key));
      const [isGranted, isRevoked] = [isIn(grant[access]), isIn(revoke[access])];
      const allowed = had.has(key) || isGranted;
      const isRight = isRevoked
        ? !has.has(key) || (allowed && isIn(listed[access]))
        : has.has(key) === allowed;
      if (!isRight) assert.fail(`${access} access to ${JSON.stringify(key)} is ${has.has(key)}`);
    }
    const isRevoked = (path: string) => revoke[access].map(addSlash).includes(addSlash(path));
    assert.deepEqual(listed[access].filter(isRevoked), [], "a revoked path is still listed");
  }
}

/** An administrator who has the root role changes their own account. */
async function changeUser(server: AuthServer, change: Extract<Step, { user: string }>) {
  const { auth } = server;
  const { user, grant, revoke } = change;
  const [before, { roles }, revision] = [measureAccess(auth), auth.user(user), auth.revision];
  const caller = roles.includes("root") ? user : "root";
  const { status } = await server.send("PUT", `users/${user}`, change, `${caller}:${PASSWORD}`);
  const held: string[] = [...roles, ...grant];
  const isValid =
    new Set(held).size === held.length &&
    !held.includes("unknown") &&
    revoke.every((each) => held.includes(each)) &&
    change.password.length + grant.length + revoke.length > 0;
  assert.equal(status === 200, isValid, `status ${status}`);
  if (!isValid)
    return assert.equal(auth.revision, revision, "a rejected request changed something");
  const kept = held.filter(
    (each) => !revoke.includes(each) || (user === "root" && each === "root"),
  );
  assert.deepEqual(auth.user(user).roles, kept.sort());
  if (grant.length === 0) checkNothingGranted(auth, before);
}

async function runStep(server: AuthServer, step: Step): Promise<void> {
  if ("user" in step) return changeUser(server, step);
  const { auth } = server;
  if ("v3Revoke" in step) {
    const [before, permissions] = [measureAccess(auth), auth.rolePermissions(step.role)];
    const permission = permissions[step.v3Revoke % permissions.length];
    if (permission !== undefined) auth.revokePermission(step.role, permission);
    checkNothingGranted(auth, before);
  } else {
    const { read, write } = await list(server, step.role);
    const listed = [...read, ...write, "/*"];
    const pick = (path: string | number): string =>
      typeof path === "string" ? path : listed[path % listed.length]!;
    const resolve = (paths: Record<Access, readonly (string | number)[]>): Paths => ({
      read: paths.read.map(pick),
      write: paths.write.map(pick),
    });
    await changeRole(server, step.role, resolve(step.grant), resolve(step.revoke));
  }
  await checkListing(server, step.role);
}

for (const kind of ["simple", "jwt"] as const) {
  test(`${kind}: a request changes exactly the access that it names, or nothing`, async () => {
    // Under etcd's rules, which the flag selects, a role can hold a range twice.
    const anyGrants = fc.array(fc.tuple(role, anyPermission, fc.boolean()), { maxLength: 8 });
    const anySteps = fc.array(anyStep, { minLength: 1, maxLength: 10 });
    const property = fc.property(anyGrants, anySteps, async (grants, steps) => {
      const server = await startAuthServer(kind);
      for (const name of ROLES) {
        server.auth.addRole(name);
        server.addUser(name, [name]);
      }
      server.addUser("ann", ROLES);
      server.addUser("admin", ["one", "root"]);
      for (const grant of grants) server.auth.grantPermission(...grant);
      for (const step of steps) await runStep(server, step);
      server.close();
    });
    await fc.assert(property, { numRuns: caseCount(20, 400) });
  });
}
