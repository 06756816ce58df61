import { escapeCell } from "../host/escape.ts";

/** Shells print candidates as they are, and an escaped name would be another name. So the others are left out. */
export const canBeTyped = (name: string): boolean => escapeCell(name) === name;
