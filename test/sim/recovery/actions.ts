/** What an operator may do at any time, whatever the state of the cluster. Any of it may fail. */
import { PutRequest } from "@kvorum/proto";
import { isReleaseBefore } from "../../../packages/server/src/base/lib/version.ts";
import { ARCHIVE_URL, OTHER_ARCHIVE_URL } from "./archives.ts";
import { APP_PREFIX, DATA_PREFIX } from "./clients.ts";
import { type CommandResult, kvorumctl } from "./kvorumctl.ts";
import { PREVIOUS_RELEASE } from "./machine.ts";
import type { Operator } from "./operator.ts";
import type { Rollback } from "./trace.ts";
import type { World } from "./world.ts";

export type Action = (world: World, operator: Operator) => Promise<unknown>;

const WRITE_BACK_ATTEMPTS = 3;
const REPLICAS_MAX = 2;

/** Holds the command to its word. After any other failure, it may still take effect. */
function settle(world: World, rollback: Rollback, { code, stderr }: CommandResult): void {
  if (code === 0 && rollback.kind === "restore") world.replacedMs = rollback.startMs;
  if (code === 0) rollback.endMs = world.time.nowMs;
  else if (stderr.includes("nothing was changed")) world.trace.cancelRollback(rollback);
}

/** Returns the flags for a recent point of the archive. */
function pickPoint(world: World): { readonly revision: number; readonly flags: string } {
  const { url, timeline, revision } = world.pick(world.archives.points.slice(-12))!;
  return { revision, flags: `--from ${url} --timeline ${timeline} --to ${revision}` };
}

async function restoreLive(world: World): Promise<void> {
  const { revision, flags } = pickPoint(world);
  const rollback = world.trace.beginRollback("restore", revision);
  settle(
    world,
    rollback,
    await kvorumctl(world, `backup restore --live ${flags} --no-save-previous --yes`),
  );
}

async function writeBack(world: World, command: string, revision: number): Promise<void> {
  const keepsNewer = world.prng.chance(0.2);
  const line = `${command}${keepsNewer ? " --only-deleted" : ""} --yes`;
  for (let attempt = 0; attempt < WRITE_BACK_ATTEMPTS; attempt++) {
    const rollback = keepsNewer
      ? undefined
      : world.trace.beginRollback("write-back", revision, APP_PREFIX);
    const result = await kvorumctl(world, line);
    if (rollback !== undefined) settle(world, rollback, result);
    if (!result.stderr.includes("modified concurrently")) return;
  }
}

function restorePrefix(world: World): Promise<void> {
  const { revision, flags } = pickPoint(world);
  return writeBack(world, `backup restore --live --prefix ${APP_PREFIX} ${flags}`, revision);
}

async function undo(world: World): Promise<void> {
  const revision = world.pick([...(world.pick(world.production)?.states.keys() ?? [])].slice(-150));
  if (revision !== undefined) {
    await writeBack(world, `undo --prefix ${APP_PREFIX} --to ${revision}`, revision);
  }
}

function purge(world: World): Promise<unknown> {
  const erase = world.prng.chance(0.5) ? " --erase" : "";
  return kvorumctl(world, `history purge --prefix ${DATA_PREFIX} --yes${erase}`);
}

/** No value allows anything to be deleted within a run. */
const SETTINGS: Readonly<Record<string, readonly string[]>> = {
  "backup-retention": ["1h", "240h"],
  "backup-snapshot-interval": ["4s", "24h"],
  "backup-to": [ARCHIVE_URL, `${ARCHIVE_URL}?region=eu-west-1`, OTHER_ARCHIVE_URL, "none"],
  "backup-upload-interval": ["200ms", "3s"],
  "history-retention": ["1h", "240h"],
  "max-txn-ops": ["4", "256"],
  "quota-backend-bytes": ["1GiB", "8GiB"],
};

function changeSetting(world: World): Promise<unknown> {
  const [name, values] = world.pick(Object.entries(SETTINGS))!;
  const line = world.prng.chance(0.25)
    ? `unset -- ${name}`
    : `set -- ${name} ${world.pick(values)}`;
  return kvorumctl(world, `config ${line}`);
}

/** The rules concern only keys whose writes may fail without affecting a check. */
function controlTraffic(world: World): Promise<unknown> {
  const lines = [
    "top",
    "client list",
    "client kill user batch --block 1m --yes",
    "block set user batch --for 1m --yes",
    "block unset user batch",
    "limit set prefix /bulk/ --bytes 100kB",
    "limit set prefix /bulk/ --requests 5",
    "limit unset prefix /bulk/",
    "protect set /bulk/ --max-deletes 2",
    "protect unset /bulk/",
  ];
  return kvorumctl(world, world.pick(lines)!);
}

function maintainArchive(world: World): Promise<unknown> {
  const from = `--from ${ARCHIVE_URL}`;
  const lines = ["now", `verify ${from} --latest`, `prune ${from} --retention 1h --yes`];
  return kvorumctl(world, `backup ${world.pick(lines)}`);
}

async function replaceMember(world: World, operator: Operator): Promise<void> {
  const old = world.pick(world.production);
  if (old === undefined) return;
  const machine = world.addMachine();
  const line = `member replace ${old.name} --name ${machine.name} --peer-urls ${machine.peerUrl}`;
  world.needsRepair = true;
  const { code, stdout } = await kvorumctl(world, `${line} --no-wait -w json`);
  const { token } = code === 0 ? (JSON.parse(stdout) as { token?: string }) : {};
  if (token !== undefined && (await operator.join(machine, token))) await kvorumctl(world, line);
}

function inviteMember(_world: World, operator: Operator): Promise<unknown> {
  return operator.invite();
}

async function addReplica(world: World, operator: Operator): Promise<void> {
  if (world.production.filter(({ member }) => member?.isReadReplica).length >= REPLICAS_MAX) return;
  const machine = world.addMachine();
  // The cluster may add the replica without a response.
  world.needsRepair = true;
  const token = await operator.invite(machine.name, true);
  if (token !== undefined) await operator.join(machine, token);
}

async function removeMember(world: World): Promise<void> {
  const machine = world.pick(world.production);
  if (machine === undefined) return;
  world.needsRepair = true;
  await kvorumctl(world, `member remove ${machine.name}`);
}

/** Upgrades one member, or rolls one back while the upgrade is incomplete. */
export async function changeRelease(world: World): Promise<void> {
  const outdated = world.production.filter(({ isOutdated }) => isOutdated);
  const machine = world.pick(world.prng.chance(0.7) ? outdated : world.production);
  const needed = machine?.member?.core.state.cluster.neededRelease;
  if (machine === undefined || needed === undefined || outdated.length === 0) return;
  if (!machine.isOutdated && isReleaseBefore(PREVIOUS_RELEASE, needed)) return;
  world.report(`${machine.name} is ${machine.isOutdated ? "upgraded" : "rolled back"}`);
  world.count(machine.isOutdated ? "upgrade" : "rollback of an upgrade");
  machine.stop();
  machine.isOutdated = !machine.isOutdated;
  await world.sleepUpTo(1_000);
  if (world.production.includes(machine)) machine.start();
}

/** The operator considers some members lost, whether or not they are. */
function rescue(world: World, operator: Operator): Promise<unknown> {
  const kept = world.pick(world.production);
  world.needsRepair = true;
  world.lose(world.production.filter((machine) => machine !== kept && world.prng.chance(0.7)));
  return operator.rescue();
}

/** Someone who cannot reach the cluster mistakes a removed member for its last survivor. */
async function rescueRemoved(world: World): Promise<void> {
  const removed = world.machines.filter(
    ({ isRemoved, isExcluded, wasReady }) => isRemoved && wasReady && !isExcluded,
  );
  const machine = world.pick(removed.filter((each) => !world.production.includes(each)));
  if (machine === undefined) return;
  machine.stop();
  machine.isHeld = true;
  const line = `cluster rescue /${machine.name}/data --skip-archive --yes`;
  const { code } = await kvorumctl(world, line, { isPartitioned: true });
  if (code !== 0) return;
  world.count("rescue of a removed member");
  Object.assign(machine, { isHeld: false, hasExited: false, isRival: true });
  machine.start();
}

/** Starts a copy from the archive with production's flags, so that it writes to the same archive. */
async function startTrial(world: World, operator: Operator): Promise<void> {
  for (const earlier of operator.trials.slice(0, -1)) {
    earlier.isHeld = true;
    earlier.stop();
  }
  const machine = await operator.restoreMachine(pickPoint(world).flags);
  if (machine === undefined) return;
  const use = async (): Promise<void> => {
    await world.sleepUpTo(10_000);
    machine.start();
    for (let writes = 5 + world.prng.nextInt(40); writes > 0; writes--) {
      await world.sleepUpTo(1_000);
      const request = PutRequest.create({
        key: Buffer.from("/trial"),
        value: Buffer.from(`${writes}`),
      });
      await world.requestAt(machine, (api) => api.put(request));
    }
    machine.stop();
  };
  operator.trials.push(machine);
  world.spawn(use());
}

export const ACTIONS: Readonly<Record<string, Action>> = {
  restoreLive,
  restorePrefix,
  undo,
  purge,
  changeSetting,
  controlTraffic,
  maintainArchive,
  replaceMember,
  removeMember,
  inviteMember,
  addReplica,
  rescue,
  rescueRemoved,
  startTrial,
  changeRelease,
};
