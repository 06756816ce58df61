/**
 * Prints a member's WAL for checkers that expect etcd's format. `node print-log.ts WAL-DIRECTORY` prints one
 * JSON line for the hard state and one for each valid entry, in order.
 */
import { NodeFileSystem } from "../../packages/server/src/base/env/node-file-system.ts";
import type { Entry, HardState } from "../../packages/server/src/consensus/raft/messages.ts";
import { dumpWal } from "../../packages/server/src/consensus/wal/testing/dump-wal.ts";

const [directory = ""] = process.argv.slice(2);
const entries: Entry[] = [];
let hardState: HardState | undefined;
for await (const item of dumpWal(new NodeFileSystem(), directory)) {
  if (item.kind === "corrupt") throw new Error(item.message);
  if (item.kind !== "record") continue;
  const { record } = item;
  if (record.kind === "hardState") ({ hardState } = record);
  if (record.kind !== "entry") continue;
  while ((entries.at(-1)?.index ?? 0) >= record.entry.index) entries.pop();
  entries.push(record.entry);
}
const lines = entries.map(({ index, term, type, data }) => ({
  index,
  term,
  isNormal: type === "EntryNormal",
  data: Buffer.from(data).toString("base64"),
}));
console.log(
  [{ commit: hardState?.commit ?? 0 }, ...lines].map((line) => JSON.stringify(line)).join("\n"),
);
