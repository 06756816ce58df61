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
  const fields = fieldsOf(parse(body));
  return {
    user: text(fields["user"]),
    password: text(fields["password"]),
    roles: texts(fields["roles"]),
    grant: texts(fields["grant"]),
    revoke: texts(fields["revoke"]),
  };
}

export function readRole(body: string): RoleRequest {
  const fields = fieldsOf(parse(body));
  return {
    role: text(fields["role"]),
    permissions: paths(fields["permissions"]),
    grant: paths(fields["grant"]),
    revoke: paths(fields["revoke"]),
  };
}

function parse(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return invalid();
  }
}

function paths(permissions: unknown): Paths {
  const kv = fieldsOf(fieldsOf(permissions ?? {})["kv"] ?? {});
  return { read: texts(kv["read"]), write: texts(kv["write"]) };
}

function fieldsOf(value: unknown): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return invalid();
  return value as Fields;
}

function text(value: unknown): string {
  return typeof value === "string" ? value : value === undefined || value === null ? "" : invalid();
}

function texts(value: unknown): string[] {
  if (value === undefined || value === null) return [];
  return Array.isArray(value) ? value.map(text) : invalid();
}

function invalid(): never {
  throw new V2AuthError(400, "Invalid JSON in request body.");
}
