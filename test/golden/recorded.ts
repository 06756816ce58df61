/** Golden files hold the output of etcdctl against etcd, so that the comparison does not require Go. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Entry } from "./session.ts";

const goldenPath = (name: string): string => join(import.meta.dirname, "testdata", `${name}.txt`);

/** An entry begins with its command line. Lines of output begin with `|`, `!`, `\` or `exit`. */
const TITLE = /^(?:pty)?\$ /;

export function writeRecorded(name: string, entries: readonly Entry[]): void {
  writeFileSync(goldenPath(name), entries.map(({ title, text }) => `${title}\n${text}`).join("\n"));
}

export function readRecorded(name: string): Entry[] {
  const entries: { title: string; text: string }[] = [];
  for (const line of readFileSync(goldenPath(name), "utf8").split("\n")) {
    const last = entries.at(-1);
    if (TITLE.test(line)) entries.push({ title: line, text: "" });
    else if (last !== undefined && line !== "") last.text += `${line}\n`;
  }
  return entries;
}
