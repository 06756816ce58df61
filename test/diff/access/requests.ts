/** Draws requests from the schema: any method of a service, with any subset of its fields. */
import {
  Auth,
  Cluster,
  type FieldInfo,
  KV,
  Lease,
  Maintenance,
  type MessageType,
} from "@kvorum/proto";
import type { AnyMethod } from "../methods.ts";
import type { Random } from "../random.ts";
import type { Fields, Value } from "../value.ts";
import { methodNamed } from "./server.ts";

export interface Request {
  readonly name: string;
  readonly fields: Fields;
}

export const USERS = ["root", "ann", "bob"];
export const ROLES = ["root", "one", "two"];
/** Some are adjacent, so that ranges touch and differ by one key. */
export const KEYS = ["\0", "a", "a\0", "b", "c", "\xff"];
export const LEASES = [1, 2, 3];
export const ABSENT_LEASE = 77;

/** The bcrypt hash of "rotated". */
const HASH = "$2a$04$9rjx95hgkPlRO4Al4xTBmu4AWGLKHoa/RUi/TikzpAuHLDx5XYbJO";
const LONGEST = "p".repeat(72);
const NEW_PASSWORDS = ["", "", "", "p", "p", "q", "\0", "p\0q", LONGEST, `${LONGEST}p`];
/** A login tries everything that a change may have sent. */
export const PASSWORDS = [...new Set([...NEW_PASSWORDS, "rotated", HASH, "*"])];

const HASHES = [HASH, HASH, HASH.replace("2a", "2y"), `${HASH}\n`, HASH.slice(0, -1), "p"];

/** Values by `Message.field`, or by the field's name. Any other field gets values of its type. */
const VALUES: Readonly<Record<string, readonly Value[]>> = {
  user: USERS,
  role: ROLES,
  password: NEW_PASSWORDS,
  hashedPassword: [...HASHES.map((hash) => btoa(hash)), HASH, "cA", ""],
  no_password: [false, false, true],
  key: KEYS,
  range_end: [...KEYS, "\0", "c", "\xff", "", ""],
  permType: [0, 1, 2, 2, 2, 3],
  lease: [0, ...LEASES, ABSENT_LEASE],
  ID: [...LEASES, ABSENT_LEASE],
  // No lease expires during a run.
  TTL: [5000],
  ignore_value: [false, false, false, true],
  ignore_lease: [false, false, false, true],
  // etcd's order of ties is arbitrary.
  sort_target: [0],
  // A raised alarm would reject the requests that follow, and etcd crashes on an unknown action.
  "AlarmRequest.action": [0, 2],
  // The other actions are listed among the deliberate differences.
  "DowngradeRequest.action": [2],
  peerURLs: ["http://127.0.0.1:1"],
};

/** A request without one of these is rarely more than invalid, so they are seldom left out. */
const MAIN_FIELDS = new Set(["name", "user", "role", "perm", "key", "permType"]);
/** The default of these would make a server choose an ID, or leave the listed values. */
const REQUIRED_FIELDS = new Set(["ID", "TTL", "action"]);
const DEPTH_MAX = 5;
/** etcd ignores the fields that Kvorum adds to its messages. */
const FIRST_EXTENSION = 1000;

function drawValue(random: Random, type: string, field: FieldInfo, depth: number): Value {
  const values = VALUES[`${type}.${field.name}`] ?? VALUES[field.name];
  if (values !== undefined) return random.pick(values);
  if (field.name === "name") return random.pick(type.startsWith("AuthRole") ? ROLES : USERS);
  if (field.messageType !== undefined) return drawMessage(random, field.messageType, depth + 1);
  if (field.enumType !== undefined) return random.pick(Object.values(field.enumType));
  if (field.kind === "bool") return random.chance(0.7);
  return random.pick<Value>(
    field.kind === "bytes" || field.kind === "string" ? ["", "a"] : [0, 0, 1],
  );
}

function drawMessage(random: Random, type: MessageType<unknown>, depth = 0): Fields {
  const typeName = type.typeName.split(".").at(-1)!;
  const all = type
    .fields()
    .filter(
      ({ messageType, number }) => number < FIRST_EXTENSION && (depth < DEPTH_MAX || !messageType),
    );
  const alternative = random.pick(all.filter(({ oneof }) => oneof !== undefined));
  const isPresent = (field: FieldInfo): boolean => {
    if (field.oneof !== undefined) return field === alternative;
    return (
      REQUIRED_FIELDS.has(field.name) || random.chance(MAIN_FIELDS.has(field.name) ? 0.96 : 0.5)
    );
  };
  return Object.fromEntries(
    all.filter(isPresent).map((field) => {
      const draw = (): Value => drawValue(random, typeName, field, depth);
      return [field.name, field.repeated ? random.list(1 + random.below(2), draw) : draw()];
    }),
  );
}

function drawRequest(
  random: Random,
  methods: readonly AnyMethod[],
  weights: Readonly<Record<string, number>>,
): Request {
  const { name, requestType } = random.weighted(
    methods.map((method) => [weights[method.name] ?? 1, method] as const),
  );
  return { name, fields: drawMessage(random, requestType) };
}

const listMethods = (...services: object[]): AnyMethod[] =>
  services.flatMap((service) => Object.values(service) as AnyMethod[]);

const isAuthChange = ({ service, name, options }: AnyMethod): boolean =>
  service.endsWith(".Auth") &&
  name !== "Authenticate" &&
  options?.idempotency !== "no-side-effects";

/** Additions outweigh removals, so that users usually have some access. */
const CHANGE_WEIGHTS = {
  AuthDisable: 0.3,
  UserAdd: 3,
  UserChangePassword: 10,
  UserGrantRole: 4,
  UserRevokeRole: 3,
  RoleAdd: 2,
  RoleGrantPermission: 8,
  RoleRevokePermission: 4,
};

export function drawChange(random: Random): Request {
  return drawRequest(random, listMethods(Auth).filter(isAuthChange), CHANGE_WEIGHTS);
}

/** Logins are tried separately, and an added member would end the quorum. */
const ATTEMPT_WEIGHTS = {
  Authenticate: 0,
  MemberAdd: 0,
  Defragment: 0.2,
  Snapshot: 0.2,
  Range: 4,
  Put: 6,
  DeleteRange: 4,
  Txn: 12,
  LeaseKeepAlive: 2,
  LeaseRevoke: 2,
  LeaseTimeToLive: 2,
};
const WATCH_SHARE = 0.1;

/** Returns any request that a client may attempt, a change of users and roles included. */
export function drawAttempt(random: Random): Request {
  if (!random.chance(WATCH_SHARE)) {
    return drawRequest(random, listMethods(KV, Lease, Auth, Cluster, Maintenance), ATTEMPT_WEIGHTS);
  }
  const create = methodNamed("Watch")
    .requestType.fields()
    .find(({ name }) => name === "create_request")!;
  // A watcher of past revisions catches up at its own pace.
  const fields = { ...drawMessage(random, create.messageType!), start_revision: 0 };
  return { name: "Watch", fields };
}

export const changesAuth = ({ name }: Request): boolean => isAuthChange(methodNamed(name));
