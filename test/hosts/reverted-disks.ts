/** Faults that put an earlier copy in place of a data directory, as restoring a virtual machine's snapshot does. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { readContents } from "../backup/contents.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { waitFor } from "../harness/wait-for.ts";
import { waitUntilArchived } from "./archive-checks.ts";
import { type Fault, type Inject, REFUSED, type Target } from "./fault-kinds.ts";
import { type Host, LONG_WAIT, succeeded } from "./network.ts";
import { replaceInPlace } from "./repairs.ts";
import type { Round } from "./round.ts";
import type { Branch } from "./trace.ts";
import { readState } from "./workload.ts";

const copy = (host: Host, from: string, to: string): Promise<void> =>
  host.shell(`rm -rf '${to}'; cp -a --sparse=always '${from}' '${to}'`);

/**
 * Copies the data directories of `hosts` at one instant, and resolves to a function that puts the copies back. After a
 * power loss the next term is the same with and without the copies, so that only content tells the histories apart.
 */
async function takeImages(round: Round, hosts: readonly Host[]): Promise<() => Promise<void>> {
  const { cluster, random, log } = round;
  const dir = makeTempDir("images");
  const isPoweredOff = random.chance(0.5);
  log(`  copying the disks of ${isPoweredOff ? "stopped" : "running"} members`);
  if (isPoweredOff) for (const host of cluster.hosts) await host.stop("SIGKILL");
  else for (const { member } of hosts) member!.pause();
  // A thread that is in a system call stops when the call returns.
  if (!isPoweredOff) await Promise.all(hosts.map(waitUntilPaused));
  for (const host of hosts) await copy(host, host.dataDir, join(dir, host.name));
  if (isPoweredOff) for (const host of cluster.hosts) cluster.start(host);
  else for (const { member } of hosts) member!.resume();
  return async () => {
    for (const host of hosts) await copy(host, join(dir, host.name), host.dataDir);
    rmSync(dir, { recursive: true });
  };
}

function waitUntilPaused(host: Host): Promise<unknown> {
  const script = `! grep -h '^State:' /proc/${host.member!.pid}/task/*/status | grep -qv stopped`;
  return waitFor(() => host.shell(script).then(() => true), `${host.name} to pause`, LONG_WAIT);
}

/** The member either catches up, or finds that it has lost what it acknowledged and exits with that message. */
async function revertOne(target: Target): Promise<Fault> {
  const { cluster, workload, host, log } = target;
  const revert = await takeImages(target, [host]);
  await workload.waitForWrites(20);
  await cluster.catchUp();
  await host.stop("SIGKILL");
  await revert();
  await cluster.catchUp(cluster.others(host));
  cluster.start(host);
  host.mayExit = true;
  const serves = () => cluster.withClient([host], ({ kv }) => kv.get("/", { timeoutMs: 2000 }));
  const hasDecided = async () => !host.isRunning || (await serves().then(() => true));
  await waitFor(hasDecided, `${host.name} to serve or exit`, LONG_WAIT);
  host.mayExit = !host.isRunning && host.member!.hasLogged("is corrupt or an older copy");
  host.checkNotExited();
  log(`  ${host.name} ${host.isRunning ? "caught up" : "refused to run on the older copy"}`);
  if (host.isRunning) return {};
  const hidden = [{ node: host, reason: REFUSED }];
  return { hidden, stopped: [host], heal: () => replaceInPlace(cluster, host) };
}

/** Exports the member's data as `status` advises. */
async function checkKeepsWrites({ trace }: Round, host: Host, branch: Branch): Promise<void> {
  const file = join(makeTempDir("export"), "export.db");
  const args = ["snapshot", "save", file, `--data-dir=${host.dataDir}`];
  await host.stop("SIGTERM");
  succeeded(await host.run("kvorumctl", args), args.join(" "));
  const { revision, pairs } = await readContents(file);
  const problems = trace.compare(branch, Math.max(revision, ...branch.writes.values()), pairs);
  assert.deepEqual(problems, [], `${host.name} did not keep the only copy of the writes`);
}

/** Two members lose acknowledged writes and take new ones. The third, which still has the lost ones, then returns. */
async function revertMajority(target: Target): Promise<Fault> {
  const { cluster, trace, workload, random, host: witness, log } = target;
  const reverted = cluster.others(witness);
  const keptRevision = await cluster.catchUp();
  const revert = await takeImages(target, reverted);
  await workload.waitForWrites(10 + random.below(30));
  if (random.chance(0.7)) await waitUntilArchived(cluster, await cluster.catchUp());
  await workload.stop();
  await cluster.catchUp();
  for (const host of cluster.hosts) await host.stop("SIGKILL");
  await revert();
  const isArchiveLate = random.chance(0.5);
  if (isArchiveLate) cluster.archive.unmount();
  for (const host of reverted) cluster.start(host);
  await cluster.useEndpoints(reverted);
  const original = trace.current;
  const lost = trace.fork(keptRevision, (await cluster.retry(reverted, readState)).pairs).length;
  await workload.start();
  // The new history ends up shorter or longer than the lost one.
  const added = random.pick([1, 3 * lost]);
  log(
    `  ${lost} writes are lost, and ${added} are added${isArchiveLate ? " without the archive" : ""}`,
  );
  await workload.waitForWrites(added);
  if (isArchiveLate) cluster.archive.mount();
  cluster.start(witness);
  const isListening = () => witness.shell("ss -Hltn 'sport = 2379' | grep -q .").then(() => true);
  await waitFor(isListening, `${witness.name} to listen`, LONG_WAIT);
  const majority = reverted.map(({ name }) => `(?=[^(]*${name})`).join("");
  const sides = `${majority}[^(]*\\(.*, serving\\) versus ${witness.name} \\(.*not serving`;
  return {
    causes: [{ pattern: new RegExp(`hold different histories.*: ${sides}`), needs: [] }],
    links: reverted.flatMap(({ name }) => [
      `${name} -> ${witness.name}`,
      `${witness.name} -> ${name}`,
    ]),
    unusable: [witness],
    heal: async () => {
      const read = cluster.withClient([witness], ({ kv }) => kv.get("/", { timeoutMs: 3000 }));
      await assert.rejects(read, `${witness.name} serves although its history differs`);
      await checkKeepsWrites(target, witness, original);
      await replaceInPlace(cluster, witness);
      await cluster.useEndpoints(cluster.hosts);
    },
  };
}

export const REVERTED_DISKS: Readonly<Record<string, Inject>> = {
  "reverted-disk": revertOne,
  "reverted-majority": revertMajority,
};
