// @repeat rocksdb
import { test } from "node:test";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { FREQUENT_SNAPSHOTS, runKillRounds } from "./kill-rounds.ts";

longTest("no acknowledged put is lost when any member, then the leader, is killed", async () => {
  await runKillRounds({ rounds: 1, log: (line) => console.log(line) });
});

test("no acknowledged put is lost when members restart from Raft snapshots", async () => {
  await runKillRounds({ rounds: 1, flags: FREQUENT_SNAPSHOTS, log: (line) => console.log(line) });
});
