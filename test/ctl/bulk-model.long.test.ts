/**
 * Runs random sequences of mutating commands, with pipes, interrupts, compactions and purges. Each dry run
 * must match its real run, and nothing outside a command's scope may change. `SEED` replays one sequence.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { prefixRange } from "@kvorum/client";
import { Prng } from "../../packages/server/src/base/lib/testing/prng.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { startCommand } from "../harness/run-command.ts";
import { type Keys, type Result, startBulkCluster } from "./bulk-cluster.ts";
import { type Command, Model } from "./bulk-model.ts";

const { SEED, KVORUM_TEST_LONG } = process.env;
const SEEDS = SEED ? [Number(SEED)] : KVORUM_TEST_LONG ? [1, 2, 3, 4, 5, 6] : [1, 2];
const COMMAND_COUNT = 50;

const { client, ctl, out, bash, command, read } = await startBulkCluster({
  "max-request-bytes": "150000",
});
const file = join(makeTempDir("bulk"), "input");

/** Returns the changes sorted, in the format of a preview. */
function changesBetween(before: Keys, after: Keys): string[] {
  const names = new Set([...before.keys(), ...after.keys()]);
  const changed = [...names].filter((key) => before.get(key) !== after.get(key));
  const getAction = (key: string) =>
    !before.has(key) ? "create" : after.has(key) ? "change" : "delete";
  return changed.map((key) => `${getAction(key)} ${key}`).toSorted();
}

/** Sends a signal as soon as the command has made its first change. */
async function interrupt(args: readonly string[], revision: number, signal: NodeJS.Signals) {
  const watcher = client.watch({ ...prefixRange(""), startRevision: revision + 1 });
  const child = startCommand(command[0]!, [...command.slice(1), ...args]);
  child.stdout?.resume();
  const closed = once(child, "close");
  await watcher.events().next();
  child.kill(signal);
  watcher.cancel();
  await closed;
}

/** Runs the command for real, in a randomly chosen way: directly, through a pipe, or interrupted and rerun. */
async function execute(
  model: Model,
  { args, input = "" }: Command,
  planned: number,
): Promise<Result> {
  writeFileSync(file, input);
  const withFile = args.map((arg) => (arg === "-" ? file : arg));
  if (planned > 300 && model.oneIn(2)) {
    await interrupt(
      withFile,
      model.states.at(-1)!.revision,
      model.pick(["SIGINT", "SIGKILL"] as const),
    );
    // In-flight transactions can commit after their client has died, and then conflict with the second run.
    const rerun = await ctl(withFile);
    const last = rerun.stderr.includes("concurrently by another client")
      ? await ctl(withFile)
      : rerun;
    // If the signal came too late, nothing is left to do, and undo adds a hint that the preview did not have.
    return { ...last, stderr: last.stderr.replace(/^--to keeps the change of .*\n/m, "") };
  }
  if (!model.oneIn(4)) return ctl(args, input);
  if (input === "") return bash('ctl "$@" | true', ...args);
  const [name = "", , ...flags] = args;
  return bash(`ctl ${name} <(head -1 ${file}; tail -n +2 ${file}) "$@" | head -1`, ...flags);
}

async function runAndVerify(model: Model, next: Command): Promise<void> {
  const { args, input, expected, mayBeUnchanged } = next;
  const before = model.states.at(-1)!;
  const preview = await ctl([...args, "--dry-run", "-w", "json"], input);
  assert.equal((await read("none")).revision, before.revision, "the dry run wrote data");
  const isAllUnknown =
    mayBeUnchanged !== undefined && /^Error: .*(?:unknown|not known)/.test(preview.stderr);
  assert.equal(preview.code === 0, expected !== undefined && !isAllUnknown, preview.stderr);
  const { changes = [] } = preview.code === 0 ? JSON.parse(preview.stdout) : {};
  const planned = changes.map(({ action, key }: Record<string, string>) => `${action} ${key}`);
  const result = await execute(model, next, planned.length);
  // An interrupted undo may already have restored every restorable key. The rerun then fails on the remaining ones.
  if (!(planned.length > 300 && mayBeUnchanged !== undefined && preview.stderr !== "")) {
    assert.deepEqual([result.code, result.stderr], [preview.code, preview.stderr]);
  }
  const after = await read();
  assert.deepEqual(changesBetween(before.keys, after.keys), planned.toSorted());
  const unexpected = changesBetween(expected ?? before.keys, after.keys).filter((change) => {
    const key = change.slice(change.indexOf(" ") + 1);
    const isUnchanged = after.keys.get(key) === before.keys.get(key);
    return !(isUnchanged && mayBeUnchanged?.(key) && /unknown|not known/.test(result.stderr));
  });
  assert.deepEqual(unexpected, []);
  model.keys = after.keys;
  model.states.push(after);
}

async function maybeCompactOrPurge(model: Model): Promise<void> {
  const { revision } = model.states.at(-1)!;
  // The revision may be compacted already.
  if (model.oneIn(6)) await ctl(["compaction", String(revision)]);
  if (!model.oneIn(10)) return;
  const isExact = model.oneIn(2);
  const name = isExact ? model.key() : model.randomPrefix();
  const { stderr } = await ctl(["history", "purge", name, isExact ? "--exact" : "--prefix"]);
  assert.match(stderr, /^$|was not found in the store or the history/);
  model.purges.push({ revision, covers: (key) => (isExact ? key === name : key.startsWith(name)) });
}

/** Ends with the revocation of the lease, because the model lacks the rules by which `undo` skips leased keys. */
async function putWithTtl(model: Model): Promise<void> {
  const countLeases = async () => (await client.lease.leases()).leases.length;
  const [key, before] = [model.key(), await countLeases()];
  const [argument, value] = model.pick([
    ["expiring", "expiring"],
    ["--ignore-value", model.keys.get(key)],
    ["x".repeat(200_000), undefined],
  ] as const);
  const { code, stderr } = await ctl(["put", key, argument, "--ttl=1h"]);
  assert.deepEqual(
    [code, await countLeases()],
    value === undefined ? [1, before] : [0, before + 1],
    stderr,
  );
  if (value !== undefined) {
    model.keys = new Map(model.keys).set(key, value);
    assert.deepEqual((await read()).keys, model.keys);
    await client.lease.revoke((await client.kv.get(key))!.lease);
    model.keys.delete(key);
  }
  model.states.push(await read());
  assert.deepEqual(model.states.at(-1)!.keys, model.keys);
}

const GLOBS = [
  ["/*/x*", /^\/[^/]*\/x[^/]*$/],
  ["/a/**/?", /^\/a\/(?:.*\/)?[^/]$/],
  ["**/n[1-3]?7", /\/n[1-3].7$/],
  ["/a**[!0-9]", /^\/a.*[^\d/]$/],
] as const;

async function getByGlob(model: Model): Promise<void> {
  const [pattern, expression] = model.pick(GLOBS);
  const purgedAt = model.purges.at(-1)?.revision ?? 0;
  const { revision, keys } = model.pick(model.states.filter((state) => state.revision >= purgedAt));
  const [limit, order] = [model.pick([1, 5, 5000]), model.pick(["ASCEND", "DESCEND"])];
  const matches = [...keys.keys()].filter((key) => expression.test(key)).toSorted();
  if (order === "DESCEND") matches.reverse();
  const args = [`--glob=${pattern}`, `--at=${revision}`, `--limit=${limit}`, `--order=${order}`];
  const lines = matches.slice(0, limit).map((key) => `${key}\n${keys.get(key)}\n`);
  assert.equal(await out("get", ...args), lines.join(""), args.join(" "));
}

for (const seed of SEEDS) {
  test(`each dry run matches its real run, and both stay in scope (seed ${seed})`, async () => {
    await out("del", "--prefix", "");
    const model = new Model(new Prng(seed));
    model.states.push(await read());
    for (let i = 0; i < COMMAND_COUNT; i++) {
      const next = model.next();
      await runAndVerify(model, next).catch((error: Error) => {
        error.message = `command ${i}, ${next.args.join(" ")}: ${error.message}`;
        throw error;
      });
      if (model.oneIn(3)) await putWithTtl(model);
      await maybeCompactOrPurge(model);
      await getByGlob(model);
    }
  });
}
