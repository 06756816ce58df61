/**
 * Generates JSON bodies for the gateway: mostly valid messages in every permitted notation, and some malformed ones.
 */
import {
  AuthRoleGetRequest,
  DeleteRangeRequest,
  type FieldInfo,
  LeaseTimeToLiveRequest,
  MemberRemoveRequest,
  type MessageType,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "@kvorum/proto";
import type { Random } from "../random.ts";

export interface JsonCall {
  readonly path: string;
  readonly body: Buffer;
}

const METHODS: readonly (readonly [weight: number, path: string, type: unknown])[] = [
  [4, "/v3/kv/put", PutRequest],
  [3, "/v3/kv/range", RangeRequest],
  [3, "/v3/kv/txn", TxnRequest],
  [1, "/v3/kv/deleterange", DeleteRangeRequest],
  [0.5, "/v3/lease/timetolive", LeaseTimeToLiveRequest],
  [0.5, "/v3/cluster/member/remove", MemberRemoveRequest],
  [0.5, "/v3/auth/role/get", AuthRoleGetRequest],
];

const VALID_BASE64 = ['"YQ=="', '"Yg=="', '"aGVsbG8="', '"YWJj"'];
const UNUSUAL_BASE64 = [
  ...[
    '"YQ"',
    '"YR=="',
    '"YQ="',
    '"YQ==="',
    '"Y"',
    '"hello"',
    '"hell"',
    '""',
    '"===="',
    '"Yg==YQ=="',
  ],
  ...['"_-8="', '"_-8"', '"/+8="', '"/-8="', '"YW Jj"', '"YW\\tJj"', '"é"', '"YWJj\\u0000"'],
  ...[
    '"YWJj\\n"',
    '"YWJj\\r\\nYWJj\\r\\n"',
    '"YQ==\\n"',
    '"YWJj\\nYQ=="',
    '"YWJj\\nYQ==\\n\\n\\n"',
  ],
  ...['"Y\\nQ=\\n="', '"YWJj\\nYQ"', '"\\u0059Q=="', "null", "5", "true", "[]", "{}"],
];
const STRING_LITERALS = [
  '"a"',
  '""',
  '"\\ud83d\\ude00"',
  '"\\/\\b\\u0000"',
  '"é"',
  "'a'",
  "5",
  "null",
  "[]",
];
const NUMBERS = [
  ...["0", "1", "-1", "2", "-0", "1e0", "1E+0", "10e-1", "1.0", "1.5", "0.1e1", "0.10e1", "1e-1"],
  ...["007", "+1", "1.", ".5", "1e", "1e400", "0e99999999999", "9223372036854775807"],
  ...["9223372036854775808", "-9223372036854775808", "922337203685477580.7e1", "1e19", "0x10"],
];
const BOOLEANS = ["true", "false", '"true"', "1", "null", "True", "tru"];
const CORRUPTION_CHARS = [
  ...Array.from('{}[]",:\\0e-+. \n\tun'),
  "\u00e9",
  "'",
  "\u0001",
  "\u007f",
];
const SPACES = ["", "", "", " ", "\n", "\t", "\r\n  "];
const UNKNOWN_FIELDS = [
  ...[
    '"x":1',
    '"x":{"key":["a",{}]}',
    '"\\u006bey_":"\\n"',
    '"[x]":null',
    '"x":""',
    '"":0',
    '"Key":5',
  ],
  ...['"x":"\\ud83d\\ude00"', '"x":[[],[[]]]', '"toString":1', '"__proto__":{"key":"YQ=="}'],
];

function randomInteger(random: Random): string {
  const number = random.chance(0.7) ? random.pick(["0", "1", "2"]) : random.pick(NUMBERS);
  return random.chance(0.4) ? `"${number}"` : number;
}

function randomEnum(random: Random, { enumType = {} }: FieldInfo): string {
  const names = Object.keys(enumType);
  if (random.chance(0.8)) return JSON.stringify(random.pick(names));
  return random.pick([
    '"SIDEWAYS"',
    '"1"',
    "1",
    "1e0",
    "77",
    "null",
    '""',
    "4294967297",
    "[]",
    '"toString"',
  ]);
}

function randomValue(random: Random, field: FieldInfo, depth: number): string {
  switch (field.kind) {
    case "message":
      if (random.chance(0.05)) return random.pick(["null", "[]", "5", '"x"']);
      return randomMessage(random, field.messageType!, depth + 1);
    case "bytes":
      return random.pick(random.chance(0.8) ? VALID_BASE64 : UNUSUAL_BASE64);
    case "bool":
      return random.chance(0.8) ? random.pick(["true", "false"]) : random.pick(BOOLEANS);
    case "enum":
      return randomEnum(random, field);
    case "string":
      return random.pick(STRING_LITERALS);
    default:
      return randomInteger(random);
  }
}

function toCamelCase(name: string): string {
  return name.replaceAll(/_([a-z])/g, (_all, letter: string) => letter.toUpperCase());
}

function randomField(random: Random, field: FieldInfo, depth: number): string {
  const name = random.chance(0.5) ? field.name : toCamelCase(field.name);
  const count = field.repeated && random.chance(0.95) ? random.below(3) : undefined;
  const value = (): string => randomValue(random, field, depth);
  const text = count === undefined ? value() : `[${random.list(count, value).join(",")}]`;
  return `"${name}"${random.pick(SPACES)}:${random.pick(SPACES)}${text}`;
}

/** Most messages get a key, so that most requests have an effect. */
function randomMessage(random: Random, type: MessageType<unknown>, depth: number): string {
  const fields = type.fields().filter((field) => field.kind !== "message" || depth < 4);
  const isOneof = fields.some((field) => field.oneof !== undefined && field.kind === "message");
  const selected = isOneof
    ? [random.pick(fields)]
    : fields.filter((field) => field.name === "key" || random.chance(field.repeated ? 0.8 : 0.15));
  if (random.chance(0.05) && fields.length > 0) selected.push(random.pick(fields));
  const members = selected.map((field) => randomField(random, field, depth));
  if (random.chance(0.1)) {
    members.splice(random.below(members.length + 1), 0, random.pick(UNKNOWN_FIELDS));
  }
  return `{${random.pick(SPACES)}${members.join(`,${random.pick(SPACES)}`)}}`;
}

/** Inserts, removes or replaces a byte. */
function corrupt(random: Random, body: Buffer): Buffer {
  const at = random.below(body.length);
  const inserted = random.chance(0.1)
    ? Buffer.from([0xff])
    : Buffer.from(random.pick(CORRUPTION_CHARS));
  const removed = random.below(2);
  return Buffer.concat([
    body.subarray(0, at),
    removed && random.chance(0.5) ? Buffer.alloc(0) : inserted,
    body.subarray(at + removed),
  ]);
}

export function jsonCall(random: Random): JsonCall {
  const [path, type] = random.weighted(
    METHODS.map(([weight, at, one]) => [weight, [at, one as MessageType<unknown>]] as const),
  );
  const text = Buffer.from(random.pick(SPACES) + randomMessage(random, type, 0));
  return { path, body: random.chance(0.2) ? corrupt(random, text) : text };
}
