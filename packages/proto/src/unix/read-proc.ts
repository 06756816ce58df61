import { readFileSync } from "node:fs";

/** Returns the file with one character for each byte. It is empty without Linux's /proc, or without permission. */
export function readProc(pid: number | "self", name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "latin1");
  } catch {
    return "";
  }
}
