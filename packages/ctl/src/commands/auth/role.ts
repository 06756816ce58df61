import { type KeyRange, Permission_Type } from "@kvorum/proto";
import { fromBytes } from "@kvorum/proto/go";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import type { FlagValues } from "../../grammar/flag-values.ts";
import { fromKeyRange, singleKeyRange, rangeBetween, prefixRange } from "../../input/key-range.ts";
import { checkRangeWords } from "../../input/range-mistake.ts";
import { singleArgument } from "../shared/arguments.ts";

function parseRoleName(args: readonly string[], command: string): string {
  return singleArgument(args, `role ${command} command requires role name as its argument`);
}

export const roleAdd: Command = async ({ args, session }) => {
  const name = parseRoleName(args, "add");
  const { client, call } = await session();
  const response = await call((options) => client.auth.roleAdd(name, options));
  return { kind: "authChange", text: `Role ${name} created`, response };
};

export const roleDelete: Command = async ({ args, session }) => {
  const role = parseRoleName(args, "delete");
  const { client, call } = await session();
  const response = await call((options) => client.auth.roleDelete(role, options));
  return { kind: "authChange", text: `Role ${role} deleted`, response };
};

export const roleGet: Command = async ({ args, session }) => {
  const role = parseRoleName(args, "get");
  const { client, call } = await session();
  const response = await call((options) => client.auth.roleGet(role, options));
  return { kind: "roleGet", role, response };
};

export const roleList: Command = async ({ args, session }) => {
  if (args.length !== 0) throw badArguments("role list command requires no arguments");
  const { client, call } = await session();
  const response = await call((options) => client.auth.roleList(options));
  return { kind: "roleList", response };
};

const CONFLICTING_FLAGS = "--from-key and --prefix flags are mutually exclusive";

/** An empty key without a range is sent as a zero byte, because a permission cannot have an empty key. */
function parsePermissionRange(
  [key = "", end, extra]: readonly string[],
  flags: FlagValues,
): KeyRange {
  if (extra !== undefined) {
    throw badArguments(
      "a permission has one key and at most one endkey; quote text that has spaces",
    );
  }
  const [prefix, from] = [flags.bool("prefix"), flags.bool("from-key")];
  if (prefix && from && (end === undefined || key === "")) throw badArguments(CONFLICTING_FLAGS);
  if (end !== undefined && (prefix || from)) {
    throw badArguments(`unexpected endkey argument with --${prefix ? "prefix" : "from-key"} flag`);
  }
  if (key === "") return prefix || from ? fromKeyRange("") : singleKeyRange("\0");
  if (end !== undefined) return rangeBetween(key, end);
  if (prefix) return prefixRange(key);
  return from ? fromKeyRange(key) : singleKeyRange(key);
}

export const roleGrantPermission: Command = async ({ args, flags, session }) => {
  const [name, typeName = "", ...keys] = args;
  if (name === undefined || keys.length === 0) {
    throw badArguments(
      "role grant command requires role name, permission type, and key [endkey] as its argument",
    );
  }
  const types: Readonly<Record<string, number>> = Permission_Type;
  const permType = types[typeName.toUpperCase()];
  if (permType === undefined) throw badArguments(`invalid permission type: ${typeName}`);
  const range = parsePermissionRange(keys, flags);
  const [key = "", end = ""] = keys;
  if (!flags.bool("range")) checkRangeWords(key, end);
  const { client, call } = await session();
  const response = await call((options) =>
    client.auth.roleGrantPermission(name, permType, range, options),
  );
  return { kind: "authChange", text: `Role ${name} updated`, response };
};

function formatRevoked(role: string, key: string, rangeEnd: Uint8Array): string {
  const end = fromBytes(rangeEnd);
  if (end === "") return `Permission of key ${key} is revoked from role ${role}`;
  const range = end === "\0" ? `[${key}, <open ended>` : `[${key}, ${end})`;
  return `Permission of range ${range} is revoked from role ${role}`;
}

export const roleRevokePermission: Command = async ({ args, flags, session }) => {
  const [role, key, ...more] = args;
  if (role === undefined || key === undefined) {
    throw badArguments(
      "role revoke-permission command requires role name and key [endkey] as its argument",
    );
  }
  const range = parsePermissionRange([key, ...more], flags);
  const { client, call } = await session();
  const response = await call((options) => client.auth.roleRevokePermission(role, range, options));
  return { kind: "authChange", text: formatRevoked(role, key, range.rangeEnd), response };
};
