/** Checks a request against the schema of its message, by the rules of `check-argument.ts`. */
import type { FieldInfo, MessageType, MethodDefinition } from "@kvorum/proto";
import type { Invoker } from "../failover/invoker.ts";
import {
  argumentError,
  CALL_OPTIONS,
  checkArray,
  checkBoolean,
  checkBytes,
  checkCallOptions,
  checkExtraFields,
  checkId,
  checkNumber,
  describeRemedy,
  type Fields,
  hasFields,
} from "../transport/check-argument.ts";
import { findSynonym } from "../transport/find-intended-field.ts";

type AnyMessage = Pick<MessageType<unknown>, "typeName" | "fields"> & { create(): unknown };

interface Schema {
  readonly fields: ReadonlyMap<string, FieldInfo>;
  readonly names: readonly string[];
  /** Only the outermost message gets defaults, and the encoder fails on a nested one without these fields. */
  readonly needsWhenNested: readonly string[];
  /** Matches the fields that say what the request acts on, for which undefined cannot mean the default. */
  readonly subject: RegExp | undefined;
}

const SUBJECTS: readonly (readonly [typeName: RegExp, field: RegExp])[] = [
  [/\.(Range|DeleteRange|Purge)Request$/, /^key$/],
  [/\.PutRequest$/, /^(key|value)$/],
  [/\.Member(Remove|Promote|Update)Request$/, /^ID$/],
  [/\.(LeaseGrant|Compaction)Request$/, /^(TTL|revision)$/],
  [/\.MoveLeaderRequest$/, /^targetID$/],
  [/\.ProtectionUnsetRequest$/, /^prefix$/],
  [/\.Auth(User|Role)\w+Request$/, /^(name|user|role)$/],
];

const schemas = new WeakMap<AnyMessage, Schema>();

/** Checks a request and the options of its call, and that no field of the request is in the options. */
export function checkCall(
  { requestType }: { readonly requestType: AnyMessage },
  request: unknown,
  options?: unknown,
): void {
  checkRequest(requestType, request);
  checkCallOptions(options);
  if (!hasFields(options)) return;
  const { fields, names } = schemaOf(requestType);
  let mistake: string | undefined;
  for (const name in options) {
    if (CALL_OPTIONS.includes(name)) continue;
    const field = fields.has(name) ? name : findSynonym(name, names);
    if (field === undefined) return;
    if (options[name] && (request as Fields)[field] === undefined)
      mistake ??= `${name} is not an option of the call; in the request, ${describeRemedy(field)}`;
  }
  if (mistake !== undefined) throw new TypeError(mistake);
}

/** `label` names the argument in an error. */
export function checkRequest(type: AnyMessage, request: unknown, label = "the request"): void {
  const { names } = schemaOf(type);
  if (!hasFields(request)) {
    throw argumentError(label, `an object with fields of { ${names.join(", ")} }`, request);
  }
  checkTypes(type, request);
  checkExtraFields(request, names);
}

export function checkTypes(type: AnyMessage, request: Fields): void {
  const { fields, subject } = schemaOf(type);
  for (const name in request) {
    const [field, value] = [fields.get(name), request[name]];
    if (field === undefined) continue;
    // A range without a key begins at the start of its namespace, and a put with `ignoreValue` needs no value.
    const isUnused = name === "value" ? request["ignoreValue"] : request["rangeEnd"];
    const isNeeded = subject?.test(name) === true && !isUnused;
    if (isNeeded || value !== undefined) checkField(field, value);
  }
}

/** @internal */
export type CheckedInvoker = Pick<Invoker, "unary" | "serverStream" | "read">;

/** Returns the calls of `invoker`, with their arguments checked. @internal */
export function withChecks(invoker: Invoker): CheckedInvoker {
  return {
    async unary(method, request, policy, options) {
      checkMethod(method, request, options);
      return invoker.unary(method, request, policy, options);
    },
    read: (path, options, send) => invoker.read(path, options, send),
    async *serverStream(method, request, options, headers) {
      checkMethod(method, request, options);
      yield* invoker.serverStream(method, request, options, headers);
    },
  };
}

function checkMethod<Request, Response>(
  method: MethodDefinition<Request, Response>,
  request: unknown = {},
  options?: unknown,
): void {
  if (typeof method?.path !== "string") {
    throw argumentError("method", "a method of a service, such as KvService.put", method);
  }
  // A definition that was written by hand may have no schema.
  if (method.options === undefined) checkCallOptions(options);
  else checkCall(method, request, options);
}

function checkField(field: FieldInfo, value: unknown): void {
  if (!field.repeated) return checkValue(field, value);
  checkArray(field.localName, value);
  for (const item of value) checkValue(field, item);
}

function checkValue(field: FieldInfo, value: unknown): void {
  const { kind, localName: name, messageType, enumType } = field;
  if (kind === "bytes") return checkBytes(name, value);
  if (field.bigint) return checkId(name, value);
  if (messageType !== undefined) return checkNested(messageType, value, field);
  if (kind === "string" && typeof value !== "string") throw argumentError(name, "a string", value);
  if (kind === "string") return;
  if (kind === "bool") return checkBoolean(name, value);
  if (enumType === undefined || typeof value === "number") return checkNumber(name, value);
  const choices = Object.entries(enumType).map(([key, number]) => `${number} (${key})`);
  throw argumentError(name, `one of the numbers ${choices.join(", ")}`, value);
}

function checkNested(type: AnyMessage, value: unknown, { localName, repeated }: FieldInfo): void {
  const label = repeated ? `each item of ${localName}` : localName;
  checkRequest(type, value, label);
  for (const name of schemaOf(type).needsWhenNested) {
    if ((value as Fields)[name] !== undefined) continue;
    throw new TypeError(
      `${label} lacks ${name}; set all its fields, or in a transaction use compare, getOp, putOp and deleteOp`,
    );
  }
}

function schemaOf(type: AnyMessage): Schema {
  let schema = schemas.get(type);
  if (schema !== undefined) return schema;
  const [fields, defaults] = [type.fields(), type.create() as Fields];
  const names = fields.map(({ localName }) => localName);
  schema = {
    fields: new Map(fields.map((field) => [field.localName, field])),
    names,
    needsWhenNested: names.filter((name) => /^(object|string|bigint)$/.test(typeof defaults[name])),
    subject: SUBJECTS.find(([typeName]) => typeName.test(type.typeName))?.[1],
  };
  schemas.set(type, schema);
  return schema;
}
