// @repeat rocksdb
import { test } from "node:test";
import { runKillRounds } from "./kill-rounds.ts";

test("no acknowledged put is lost when any member, then the leader, is killed", async () => {
  await runKillRounds({ rounds: 1, log: (line) => console.log(line) });
});

test("no acknowledged put is lost when members restart from Raft snapshots", async () => {
  const flags = { "snapshot-count": "100", "snapshot-catchup-entries": "100" };
  await runKillRounds({ rounds: 1, flags, log: (line) => console.log(line) });
});
