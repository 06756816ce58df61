/** Reads the options of an RPC (packages/proto/proto/options.proto) and fills in their defaults. */
import type protobuf from "protobufjs";
import type { MethodOptions } from "../packages/proto/src/wire/message-type.ts";

type Values = Readonly<Record<string, unknown>>;

const PACKAGE = "kvorumpb";
const ROUTE = /^\/v3(\/[a-z0-9-]+)+$/;
const IDEMPOTENCY: Readonly<Record<string, MethodOptions["idempotency"]>> = {
  IDEMPOTENCY_UNKNOWN: "unknown",
  NO_SIDE_EFFECTS: "no-side-effects",
  IDEMPOTENT: "idempotent",
};

function kebabCase(name: string): string {
  return name.replace(/(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})/g, "-").toLowerCase();
}

/** protobufjs accepts any option, so a misspelled one would silently get its default. */
function checkValue(where: string, field: protobuf.Field, value: unknown): void {
  const type = field.resolve().resolvedType;
  if (type === null) {
    if (typeof value !== (field.type === "bool" ? "boolean" : field.type)) {
      throw new Error(`${where} must be a ${field.type}`);
    }
  } else if ("values" in type) {
    const names = Object.keys(type.values);
    if (!names.includes(value as string)) {
      throw new Error(`${where} must be one of ${names.join(", ")}`);
    }
  } else {
    if (typeof value !== "object") throw new Error(`${where} must be a message: { name: value }`);
    for (const [name, inner] of Object.entries(value as Values)) {
      const known = type.fields[name];
      if (known === undefined) throw new Error(`${where} has no field ${name}; see options.proto`);
      checkValue(`${where}.${name}`, known, inner);
    }
  }
}

/** Returns the values of each option, by its name without the package. */
function readDeclared(method: protobuf.Method): ReadonlyMap<string, unknown[]> {
  const declared = new Map<string, unknown[]>();
  const standard = method.root.lookupType("google.protobuf.MethodOptions");
  for (const [written, value] of ((method.parsedOptions ?? []) as Values[]).flatMap(
    Object.entries,
  )) {
    const where = `${method.fullName.slice(1)}: option ${written}`;
    const extension = /^\((.*)\)$/.exec(written)?.[1];
    const field =
      extension === undefined
        ? standard.fields[written]
        : (method.parent!.lookup(extension) as protobuf.Field | null);
    if (!field || !("extend" in field)) throw new Error(`${where} is unknown; see options.proto`);
    checkValue(where, field, value);
    const earlier = declared.get(field.name) ?? [];
    if (earlier.length > 0 && !field.repeated) throw new Error(`${where} is set twice`);
    declared.set(field.name, [...earlier, value]);
  }
  return declared;
}

export function readOptions(method: protobuf.Method): MethodOptions {
  const declared = readDeclared(method);
  const get = (name: string): unknown => declared.get(name)?.[0];
  const lowerCase = <T>(value: unknown = "ADMIN"): T => (value as string).toLowerCase() as T;
  const [service, name] = [kebabCase(method.parent!.name), kebabCase(method.name)];
  const prefix = method.fullName.startsWith(`.${PACKAGE}.`) ? "/v3/kvorum" : "/v3";
  if (get("grpc_only") === true && declared.has("route")) {
    throw new Error(`${method.fullName.slice(1)}: a grpc_only RPC cannot have a route`);
  }
  const derived = get("grpc_only") === true ? [] : [`${prefix}/${service}/${name}`];
  const audit = (get("audit") ?? { has_secrets: true }) as Values;
  return {
    idempotency: IDEMPOTENCY[get("idempotency_level") as string] ?? "unknown",
    routes: (declared.get("route") as string[] | undefined) ?? derived,
    traffic: lowerCase(get("traffic")),
    audit: {
      category: lowerCase(audit["category"]),
      name: (audit["action"] as string | undefined) || `${service}.${name}`,
      hasSecrets: audit["has_secrets"] === true,
      isInvited: audit["is_invited"] === true,
    },
    isOnLearner: get("on_learner") === true,
  };
}

/** Throws unless the gateway can serve every route, and each leads to one RPC. */
export function checkRoutes(methods: readonly protobuf.Method[]): void {
  const owners = new Map<string, string>();
  for (const method of methods) {
    const name = method.fullName.slice(1);
    for (const route of readOptions(method).routes) {
      if (!ROUTE.test(route)) throw new Error(`${name}: route ${route} must match ${ROUTE}`);
      const owner = owners.get(route);
      if (owner !== undefined) throw new Error(`${name}: route ${route} belongs to ${owner}`);
      owners.set(route, name);
    }
  }
}
