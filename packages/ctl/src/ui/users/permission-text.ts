/** Permissions in words. */
import { type Permission, Permission_Type } from "@kvorum/proto";
import { prefixEnd } from "../../input/key-range.ts";
import { shown } from "../../printers/key-text.ts";

const KINDS: Readonly<Record<number, string>> = {
  [Permission_Type.READ]: "read",
  [Permission_Type.WRITE]: "write",
  [Permission_Type.READWRITE]: "read and write",
};

function keysOf({ key, rangeEnd }: Permission): string {
  if (rangeEnd.length === 0) return shown(key);
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  const isFirst = key.length === 0 || (key.length === 1 && key[0] === 0);
  if (isOpen) return isFirst ? "all keys" : `${shown(key)} and all after it`;
  const isPrefix = Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  return isPrefix ? `${shown(key)}*` : `${shown(key)} up to ${shown(rangeEnd)}`;
}

export function permissionText(permission: Permission): string {
  return `${KINDS[permission.permType] ?? "?"} ${keysOf(permission)}`;
}
