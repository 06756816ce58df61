/**
 * Limits and protected prefixes, and the form in which the cluster settings store them: one setting for each rule, so
 * that concurrent changes to different rules do not overwrite each other.
 */
import {
  EtcdError,
  GrpcCode,
  Limit,
  Limit_Mode as Mode,
  LimitTarget,
  Protection,
  Setting,
} from "@kvorum/proto";
import { toBuffer, compareBytes } from "../../base/lib/bytes.ts";
import { invalidArgument } from "../../base/lib/status-errors.ts";

const RULE = "traffic/";
const USER_LIMIT = `${RULE}limit/user/`;
const PREFIX_LIMIT = `${RULE}limit/prefix/`;
const PROTECTION = `${RULE}protection/`;

const NAME_BYTES_MAX = 1024;
/** Every request is compared with each prefix. */
const PREFIX_RULES_MAX = 256;
const USER_RULES_MAX = 4096;

export interface TargetedLimit extends Limit {
  readonly target: LimitTarget;
}

export interface TrafficRules {
  /** By setting name: users first, then prefixes, each in order. */
  readonly limits: ReadonlyMap<string, TargetedLimit>;
  /** In key order. */
  readonly protections: readonly Protection[];
}

type StoredLimit = Omit<Limit, "target">;

export function isTrafficRule(name: string): boolean {
  return name.startsWith(RULE);
}

/** Skips all other settings. */
export function parseRules(settings: ReadonlyMap<string, string>): TrafficRules {
  const read = <T>(kind: string): (readonly [name: string, subject: string, value: T])[] =>
    [...settings.keys()]
      .filter((name) => name.startsWith(kind))
      .sort()
      .map((name) => [name, name.slice(kind.length), JSON.parse(settings.get(name)!) as T]);
  const limits = new Map<string, TargetedLimit>();
  for (const [name, user, stored] of read<StoredLimit>(USER_LIMIT)) {
    limits.set(name, { ...Limit.create(stored), target: LimitTarget.create({ user }) });
  }
  for (const [name, hex, stored] of read<StoredLimit>(PREFIX_LIMIT)) {
    const target = LimitTarget.create({ prefix: Buffer.from(hex, "hex") });
    limits.set(name, { ...Limit.create(stored), target });
  }
  const protections = read<Pick<Protection, "keysMax">>(PROTECTION)
    .map(([, hex, { keysMax }]) => Protection.create({ prefix: Buffer.from(hex, "hex"), keysMax }))
    .sort((a, b) => compareBytes(a.prefix, b.prefix));
  return { limits, protections };
}

/** Throws an `EtcdError` if the target is invalid, as do the functions below. */
export function limitName(target: LimitTarget | undefined): string {
  if (target === undefined) throw invalidArgument("a limit needs a user or a prefix");
  const { user, prefix } = target;
  if (user === "") return PREFIX_LIMIT + toHex(prefix);
  if (prefix.length > 0) {
    throw invalidArgument("a limit applies to a user or to a prefix, not to both");
  }
  if (Buffer.byteLength(user) > NAME_BYTES_MAX) {
    throw invalidArgument(`the user name is longer than ${NAME_BYTES_MAX} bytes`);
  }
  return USER_LIMIT + user;
}

export function protectionName(prefix: Uint8Array): string {
  return PROTECTION + toHex(prefix);
}

export function limitSetting(limit: Limit = Limit.create()): Setting {
  const { target, requestsPerSecond, bytesPerSecond, mode } = limit;
  const flag = limitName(target);
  const hasRate = requestsPerSecond > 0 || bytesPerSecond > 0;
  if (![requestsPerSecond, bytesPerSecond].every(isCount)) {
    throw invalidArgument("the rate is too large");
  }
  if (mode === Mode.EXEMPT) {
    if (target?.user !== "") throw invalidArgument("only a prefix can be exempt, not a user");
    if (hasRate) throw invalidArgument("an exempt prefix cannot have a rate");
  } else if (mode !== Mode.ENFORCE && mode !== Mode.REPORT) {
    throw invalidArgument(`unknown limit mode ${String(mode)}`);
  } else if (!hasRate) {
    throw invalidArgument("a limit needs a rate of requests or of bytes per second");
  }
  const stored: StoredLimit = { requestsPerSecond, bytesPerSecond, mode };
  return Setting.create({ flag, value: JSON.stringify(stored) });
}

export function protectionSetting({ prefix, keysMax }: Protection = Protection.create()): Setting {
  if (!isCount(keysMax) || keysMax < 1) {
    throw invalidArgument("a protection must allow at least one key to be deleted at a time");
  }
  return Setting.create({ flag: protectionName(prefix), value: JSON.stringify({ keysMax }) });
}

/** Throws if `name` would be one rule of its kind too many. */
export function checkRuleCount(name: string, settings: ReadonlyMap<string, string>): void {
  if (settings.has(name)) return;
  const kinds = [
    [USER_LIMIT, USER_RULES_MAX, "user limits"],
    [PREFIX_LIMIT, PREFIX_RULES_MAX, "prefix limits"],
    [PROTECTION, PREFIX_RULES_MAX, "protected prefixes"],
  ] as const;
  const [kind, max, label] = kinds.find(([start]) => name.startsWith(start))!;
  if ([...settings.keys()].filter((other) => other.startsWith(kind)).length < max) return;
  const reason = `the cluster already has ${max} ${label}: unset one first`;
  throw new EtcdError(GrpcCode.FailedPrecondition, reason);
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

function toHex(prefix: Uint8Array): string {
  if (prefix.length > NAME_BYTES_MAX) {
    throw invalidArgument(`the prefix is longer than ${NAME_BYTES_MAX} bytes`);
  }
  return toBuffer(prefix).toString("hex");
}
