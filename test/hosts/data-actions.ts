/** The operator actions that change keys, history or settings, and leave the members running. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { deleteOp, prefixRange, putOp, toText } from "@kvorum/client";
import { findFilesWith } from "../backup/stored-bytes.ts";
import { waitUntilArchived } from "./archive-checks.ts";
import { overwriteQuota } from "./early-compaction.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import { compactRepeatedly } from "./repeated-compaction.ts";
import type { Action, Prepare, Round } from "./round.ts";
import { REVISION_JUMP } from "./trace.ts";
import { DATA_PREFIX } from "./workload.ts";

export const CONFIG_PREFIX = `${DATA_PREFIX}config/`;
const CONFIG_KEYS = 20;

const SETTINGS: Readonly<Record<string, readonly string[]>> = {
  "quota-backend-bytes": ["1GiB", "4GiB"],
  "auto-compaction-retention": ["1h", "6h"],
  "history-retention": ["12h", "48h"],
  "history-max-bytes": ["1GiB", "2GiB"],
  "max-txn-ops": ["256", "512"],
};

/** Runs a command that the fault may make fail. Resolves to its output if it succeeds. */
export async function tryCommand(
  { cluster, log }: Round,
  args: readonly string[],
): Promise<string | undefined> {
  const { code, stdout, stderr } = await cluster.operator.run(args);
  const error = code === 0 ? "" : `: ${stderr.trim().split("\n").at(-1)}`;
  log(`  kvorumctl ${args.join(" ")}: exit ${code}${error}`);
  return code === 0 ? stdout : undefined;
}

/** A command that is rerun only if it has failed, so that `check` also detects a false success. */
export function rerunnable(
  round: Round,
  args: readonly string[],
  check: () => Promise<void>,
): Action {
  let isDone = false;
  return {
    attempt: async () => void (isDone = (await tryCommand(round, args)) !== undefined),
    finish: async () => {
      if (!isDone) await round.cluster.operator.retry(...args);
      await check();
    },
  };
}

function readConfig(cluster: FaultCluster): Promise<string[]> {
  return cluster.retry(cluster.endpoints, async ({ kv }) => {
    const { kvs } = await kv.range(prefixRange(CONFIG_PREFIX));
    return kvs.map(({ key, value }) => `${toText(key)}=${toText(value)}`);
  });
}

/** Resolves to the revision of the edit. */
async function editConfig({ cluster, random }: Round): Promise<number> {
  const success = Array.from({ length: CONFIG_KEYS }, (_, i) =>
    random.chance(0.3)
      ? deleteOp(CONFIG_PREFIX + i)
      : putOp(CONFIG_PREFIX + i, String(random.below(1e9))),
  );
  const { header } = await cluster.retry(cluster.endpoints, ({ kv }) => kv.txn({ success }));
  return header!.revision;
}

interface Mistake {
  /** The last revision before the mistake, or that of `file`. */
  readonly revision: number;
  /** A snapshot from before the mistake. */
  readonly file: string;
  readonly checkReverted: () => Promise<void>;
}

/** Makes an edit that is to be rolled back. The lock changes hands in between. */
async function makeMistake(round: Round): Promise<Mistake> {
  const { cluster, workload } = round;
  const { operator, endpoints } = cluster;
  const acknowledged = await editConfig(round);
  const expected = await readConfig(cluster);
  const file = join(operator.dir, "before-mistake.db");
  const urls = endpoints.map(({ clientUrl }) => clientUrl).join();
  await operator.retry("snapshot", "save", file, "--require-quorum", `--endpoints=${urls}`);
  const { revision } = await operator.json<{ revision: number }>("snapshot", "status", file);
  assert.ok(revision >= acknowledged, `the snapshot lacks revision ${acknowledged}`);
  await workload.waitForLockTurn();
  await waitUntilArchived(cluster, await editConfig(round));
  await cluster.catchUp();
  const checkReverted = async (): Promise<void> =>
    assert.deepEqual(await readConfig(cluster), expected, `the keys are not as at ${revision}`);
  return { revision, file, checkReverted };
}

function restoreCommand({ random }: Round, { revision, file }: Mistake): string[] {
  const source = random.pick([
    ["backup", "restore", `--to=${revision}`],
    ["snapshot", "restore", file],
  ]);
  return [...source, "--live", "--yes"];
}

async function liveRestore(round: Round): Promise<Action> {
  const { cluster, trace, workload, random } = round;
  const mistake = await makeMistake(round);
  const previous = join(cluster.operator.dir, "previous.db");
  const save = random.pick([`--save-previous=${previous}`, "--no-save-previous"]);
  const args = [...restoreCommand(round, mistake), save];
  const hasSwitched = async () => (await cluster.catchUp()) > mistake.revision + REVISION_JUMP;
  const waitUntilReported = workload.applications.expectRestore();
  let isDone = false;
  return {
    attempt: async () => {
      workload.excuseLocks();
      workload.counters.excuseLosses();
      trace.beginRestore(mistake.revision, mistake.revision);
      isDone = (await tryCommand(round, args)) !== undefined;
    },
    finish: async () => {
      // An interrupted restore leaves the old state or the new one.
      for (let reruns = 0; !(await hasSwitched()); reruns++) {
        assert.ok(!isDone, "the restore exited 0, but the revision was not raised");
        assert.ok(reruns < 5, "the restore keeps failing");
        rmSync(previous, { force: true });
        isDone = (await tryCommand(round, args)) !== undefined;
      }
      rmSync(previous, { force: true });
      await workload.stop();
      trace.endRestore();
      await mistake.checkReverted();
      await waitUntilReported();
    },
  };
}

async function prefixRestore(round: Round): Promise<Action> {
  const mistake = await makeMistake(round);
  const args = [...restoreCommand(round, mistake), `--prefix=${DATA_PREFIX}`];
  return rerunnable(round, args, mistake.checkReverted);
}

async function undo(round: Round): Promise<Action> {
  const { cluster, random } = round;
  const { revision, checkReverted } = await makeMistake(round);
  // After a compaction, the old versions come from the history.
  if (random.chance(0.5)) await tryCommand(round, ["compaction", String(await cluster.catchUp())]);
  const args = ["undo", "--prefix", DATA_PREFIX, `--to=${revision}`, "--yes"];
  return rerunnable(round, args, checkReverted);
}

async function purge(round: Round): Promise<Action> {
  const { cluster, random } = round;
  const [key, secret] = [`/app/password/${random.below(1e9)}`, randomBytes(24).toString("base64")];
  for (const value of [secret, "changed"]) {
    await cluster.retry(cluster.endpoints, ({ kv }) => kv.put({ key, value }));
  }
  await cluster.catchUp();
  return rerunnable(round, ["history", "purge", "--exact", key, "--erase", "--yes"], async () => {
    const history = await cluster.operator.retry("history", key);
    assert.ok(!history.includes(secret), "the history still has the purged value");
    const files = cluster.hosts.flatMap(({ dataDir }) => findFilesWith(dataDir, secret));
    assert.deepEqual(files, [], "files still have the erased value");
  });
}

function changeSetting(round: Round): Action {
  const { cluster, random } = round;
  const name = random.pick(Object.keys(SETTINGS));
  const value = random.pick(SETTINGS[name]!);
  return rerunnable(round, ["config", "set", name, value], async () => {
    await cluster.catchUp();
    for (const { name: member, clientUrl } of cluster.hosts) {
      const listing = await cluster.operator.retry("config", "list", `--endpoints=${clientUrl}`);
      const line = listing.split("\n").find((text) => text.startsWith(`${name} `));
      assert.ok(line?.includes(` ${value}`), `${member} lacks ${name} ${value}:\n${listing}`);
    }
  });
}

/** A failed put may have been applied, but must never delete the key that it was to replace. */
async function putWithTtl(round: Round): Promise<Action> {
  const { cluster, random } = round;
  const key = `/app/expiring/${random.below(1e9)}`;
  await cluster.retry(cluster.endpoints, ({ kv }) => kv.put({ key, value: "old" }));
  let output: string | undefined;
  return {
    attempt: async () => void (output = await tryCommand(round, ["put", key, "new", "--ttl=1d"])),
    finish: async () => {
      const found = await cluster.retry(cluster.endpoints, ({ kv }) => kv.get(key));
      assert.ok(found !== undefined, `${key} was deleted`);
      assert.equal(toText(found.value), found.lease === 0n ? "old" : "new");
      if (output !== undefined) assert.notEqual(found.lease, 0n, "the put was not applied");
    },
  };
}

async function getByGlob(round: Round): Promise<Action> {
  const { cluster, random } = round;
  await editConfig(round);
  const digit = random.below(10);
  const matches = (await readConfig(cluster)).filter((line) => line.includes(`${digit}=`));
  const args = [
    "get",
    `--glob=/**/config/*${digit}`,
    "--prefix",
    DATA_PREFIX,
    "-o",
    "template={{.key}}={{.value}}",
  ];
  let output: string | undefined;
  return {
    attempt: async () => void (output = await tryCommand(round, args)),
    finish: async () => {
      output ??= await cluster.operator.retry(...args);
      assert.deepEqual(output.split("\n").filter(Boolean), matches);
    },
  };
}

export const DATA_ACTIONS: Readonly<Record<string, Prepare>> = {
  "live-restore": liveRestore,
  "prefix-restore": prefixRestore,
  undo,
  purge,
  "put-ttl": putWithTtl,
  "get-glob": getByGlob,
  setting: changeSetting,
  "early-compaction": overwriteQuota,
  "repeated-compaction": compactRepeatedly,
};
