/** Derives, from the typed arguments of a call, the untyped ones by which a JavaScript program might mean the same. */
import { inspect } from "node:util";

export interface Variant {
  readonly label: string;
  readonly args: readonly unknown[];
}

/** Marks an optional argument or field that the typed call omits. */
export const ABSENT: unique symbol = Symbol("absent");

const UNSET = [undefined, null, NaN, false, 0, ""];
/** Its names resemble those of fields and options. */
const CONFIGURATION = { host: "h", prefix: "app/", ttl: 5, timeout: 5, values: [1], limits: {} };
/** What `map`, `forEach`, a signal, an exit, an event and an error pass to a callback. */
const CALLBACK_ARGUMENTS = [
  [1, ["a", "b"]],
  ["a", new Set(["a"])],
  [["a"]],
  ["SIGTERM", 15],
  [true],
  [Buffer.of(1)],
  [new Event("abort")],
  [Object.assign(new Error("failed"), { code: "ETIMEDOUT", timeout: 5 })],
];

function isRecord(value: unknown): value is Record<string, unknown> {
  return value?.constructor === Object;
}

export function withoutAbsent(value: unknown): unknown {
  if (value === ABSENT) return undefined;
  if (Array.isArray(value)) return value.map(withoutAbsent);
  if (!isRecord(value) || !Object.values(value).includes(ABSENT)) return value;
  return Object.fromEntries(Object.entries(value).filter(([, field]) => field !== ABSENT));
}

function loosen(value: unknown): unknown[] {
  if (value === ABSENT) return UNSET;
  if (typeof value === "boolean") return [Number(value), String(value)];
  if (typeof value === "number") return [String(value), BigInt(value), value + 0.5];
  if (typeof value === "bigint") return [String(value), `0x${value.toString(16)}`, Number(value)];
  if (typeof value === "string") {
    const bytes = Buffer.from(value);
    return [bytes, new Uint8Array(bytes), new Uint8ClampedArray(bytes), [...bytes]];
  }
  if (Array.isArray(value)) return [new Set(value), Object.freeze([...value])];
  return isRecord(value) ? loosenRecord(value) : [];
}

function loosenRecord(record: Record<string, unknown>): unknown[] {
  const typed = withoutAbsent(record) as object;
  const names = Object.keys(typed);
  return [
    ...Object.entries(record).flatMap(([name, field]) =>
      loosen(field).map((loose) => ({ ...typed, [name]: loose })),
    ),
    { ...CONFIGURATION, ...typed },
    Object.assign(Object.create(null), typed),
    // The getters of a class are inherited and not enumerable.
    ...names.map((name) => {
      const { [name]: value, ...own } = typed as Record<string, unknown>;
      return Object.assign(Object.create(Object.defineProperty({}, name, { value })), own);
    }),
  ];
}

export function toVariants(args: readonly unknown[]): Variant[] {
  const typed = args.map(withoutAbsent);
  const last = args.at(-1);
  const isOptional =
    last === ABSENT || (isRecord(last) && Object.values(last).every((field) => field === ABSENT));
  const needed = isOptional ? typed.slice(0, -1) : typed;
  return [
    ...args.flatMap((arg, index) => loosen(arg).map((loose) => typed.with(index, loose))),
    ...[...CALLBACK_ARGUMENTS, ...UNSET.map((value) => [value])].map((extra) => [
      ...needed,
      ...extra,
    ]),
  ].map((loose) => ({
    label: inspect(loose, { breakLength: Infinity, compact: true, depth: 1 }).slice(0, 200),
    args: loose,
  }));
}
