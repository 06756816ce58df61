/** What else goes on while a client misbehaves. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { emulateLimit } from "../../growth/emulated-limit.ts";
import { MIB, peerUrlOf } from "../testbed.ts";
import { REWRITTEN_PREFIX } from "./data.ts";
import type { Factor, Run } from "./factor.ts";

/** A client that keeps up is never this far behind. */
const RETENTION_SECONDS = 3;
/** Two activities may compact, and the later one may name the older revision. */
const ALREADY_COMPACTED = /required revision has been compacted/;
/** Both servers reject a change of members for a few seconds after a voter has connected, and the promotion of a learner that lags. */
const NOT_YET = /unhealthy cluster|in sync with leader/;
/** The data grows by this share of the memory limit. */
const GROWTH_SHARE = 0.08;
const GROWTH = {
  prefix: "/growth/",
  keyBytes: 1000,
  valueBytes: 0,
  putsPerTxn: 100,
  intervalMs: 10,
};

/** Repeats an operator's task until the end. It gets the revision that was current `RETENTION_SECONDS` earlier. */
function repeated(task: (run: Run, revision: number) => Promise<unknown>): Factor {
  return {
    run: async (run) => {
      const { bed, operator, onset, end } = run;
      await onset;
      const ended = end.then(() => true);
      let rounds = 0;
      for (let isOver = false; !isOver; rounds++) {
        const { header } = await operator.inTurn(() => bed.client.kv.range({ key: "/" }));
        await pause(RETENTION_SECONDS * 1000);
        await operator.inTurn(() => task(run, header!.revision));
        isOver = await Promise.race([ended, pause(0, false)]);
      }
      return `${rounds} rounds`;
    },
  };
}

function compact({ operator }: Run, revision: number, ...flags: string[]): Promise<unknown> {
  return operator.run("etcdctl", ["compact", ...flags, String(revision)], ALREADY_COMPACTED);
}

async function awaitCompaction({ bed, target, end }: Run): Promise<string> {
  await end;
  const revision = await bed.until(
    () =>
      bed
        .metric(target, "etcd_debugging_mvcc_compact_revision")
        .then((n) => (n > 0 ? n : undefined)),
    "a compaction",
  );
  return `compacted to ${revision}`;
}

async function addMember({ bed, operator }: Run): Promise<string> {
  const joiner = await bed.newMember("joiner");
  joiner.flags["initial-cluster-state"] = "existing";
  emulateLimit([joiner], bed.limitBytes / MIB);
  const change = (...args: string[]): Promise<string> =>
    bed.until(() => operator.run("etcdctl", ["member", ...args], NOT_YET), `member ${args[0]}`);
  const added = await change("add", joiner.name, "--learner", `--peer-urls=${peerUrlOf(joiner)}`);
  joiner.spawn();
  await change("promote", /Member +(\w+) added/.exec(added)![1]!);
  await joiner.ready(bed.patienceMs);
  return "promoted";
}

async function grow({ bed, applications, onset }: Run): Promise<string> {
  await onset;
  const keys = Math.round((GROWTH_SHARE * bed.limitBytes) / GROWTH.keyBytes);
  const finish = await applications.addWriter({ ...GROWTH, keys, isEndless: false });
  return `${(await finish()) * GROWTH.putsPerTxn} keys written`;
}

/** A member whose data nearly fills its memory gets more, because no server could accept writes with less. */
async function restartWithOtherLimit({ bed, target, names }: Run): Promise<string> {
  const limitMib = (bed.limitBytes / MIB) * (names.includes("near-memory-limit") ? 1.2 : 0.8);
  await bed.collectEvidence();
  await bed.stop(target);
  target.flags["memory-limit"] = `${Math.round(limitMib)}MiB`;
  await bed.startVoters();
  const limitBytes = await bed.metric(target, "kvorum_memory_limit_bytes");
  assert.notEqual(limitBytes, bed.limitBytes);
  return `${limitBytes / MIB} MiB`;
}

/** Runs a task at the onset, or as soon as the operator's earlier tasks allow. */
export function once(task: (run: Run) => Promise<string>): Factor {
  return { run: (run) => run.onset.then(() => run.operator.inTurn(() => task(run))) };
}

export const ACTIVITIES: Readonly<Record<string, Factor>> = {
  "frequent-compactions": {
    configure: ({ flags }) => void (flags["auto-compaction-retention"] = `${RETENTION_SECONDS}s`),
    run: awaitCompaction,
  },
  "physical-compactions": repeated((run, revision) => compact(run, revision, "--physical")),
  defragmentation: repeated(async (run, revision) => {
    await compact(run, revision);
    await run.operator.run("etcdctl", ["defrag"]);
  }),
  snapshot: repeated(({ bed, operator }) =>
    operator.run("etcdctl", ["snapshot", "save", join(bed.cluster.dir, "snapshot.db")]),
  ),
  purge: {
    isKvorumOnly: true,
    ...repeated(({ operator }) =>
      operator.run("kvorumctl", [
        "history",
        "purge",
        "--prefix",
        REWRITTEN_PREFIX,
        "--erase",
        "-y",
        // The manual advises this for a busy member.
        "--command-timeout=30s",
      ]),
    ),
  },
  "joining-member": once(addMember),
  "growing-data": { run: grow },
  "restart-with-other-limits": { isKvorumOnly: true, ...once(restartWithOtherLimit) },
};
