import { test } from "node:test";
import { serverKind } from "../harness/server-kind.ts";
import { runUndoWorkload } from "./undo-workload.ts";

const skip = serverKind() === "etcd" && "etcd keeps no history after compaction";

test("undo restores the exact earlier state on every member, despite compactions and a member crash", {
  skip,
}, async () => {
  await runUndoWorkload({ seed: 1, edits: 120, undos: 4, log: (line) => console.log(line) });
});
