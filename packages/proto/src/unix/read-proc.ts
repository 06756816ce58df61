import { readFileSync } from "node:fs";
import { attempt } from "../attempt.ts";

/** Returns the file with one character for each byte. It is empty without Linux's /proc, or without permission. */
export function readProc(pid: number | "self", name: string): string {
  return attempt(() => readFileSync(`/proc/${pid}/${name}`, "latin1")) ?? "";
}
