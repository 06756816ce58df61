/** Parses the users and roles that clients send. Fields may be missing or null. */
import { V2AuthError } from "./v2-auth-error.ts";
import type { Paths, RoleChange } from "./roles.ts";
import type { UserRequest } from "./users.ts";

export interface RoleRequest extends RoleChange {
  readonly role: string;
  readonly permissions: Paths;
}

type Fields = Readonly<Record<string, unknown>>;

export function readUser(body: string): UserRequest {
  const fields = toFields(parse(body));
  return {
    user: toStringField(fields["user"]),
    password: toStringField(fields["password"]),
    roles: toStringList(fields["roles"]),
    grant: toStringList(fields["grant"]),
    revoke: toStringList(fields["revoke"]),
  };
}

export function readRole(body: string): RoleRequest {
  const fields = toFields(parse(body));
  return {
    role: toStringField(fields["role"]),
    permissions: toPaths(fields["permissions"]),
    grant: toPaths(fields["grant"]),
    revoke: toPaths(fields["revoke"]),
  };
}

function parse(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return throwInvalidJson();
  }
}

function toPaths(permissions: unknown): Paths {
  const kv = toFields(toFields(permissions ?? {})["kv"] ?? {});
  return { read: toStringList(kv["read"]), write: toStringList(kv["write"]) };
}

function toFields(value: unknown): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return throwInvalidJson();
  }
  return value as Fields;
}

function toStringField(value: unknown): string {
  return typeof value === "string"
    ? value
    : value === undefined || value === null
      ? ""
      : throwInvalidJson();
}

function toStringList(value: unknown): string[] {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) ? value.map(toStringField) : throwInvalidJson();
}

function throwInvalidJson(): never {
  throw new V2AuthError(400, "Invalid JSON in request body.");
}
