/** The operator actions that change members, releases or certificates, or start another cluster. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { addAndRemove } from "./add-and-remove.ts";
import { TRIAL_KEY, waitUntilArchived } from "./archive-checks.ts";
import { tryCommand } from "./data-actions.ts";
import { type Host, LONG_WAIT, succeeded } from "./network.ts";
import { peerUrlUpdate } from "./peer-url-update.ts";
import { rejoin, replaceInPlace, rescueFrom, rotateCa, tokenOf } from "./repairs.ts";
import { okToStop, roll } from "./roll-actions.ts";
import type { Action, Prepare, Round } from "./round.ts";
import { initMember, joinWith } from "./secure-setup.ts";
import { selfReplacement } from "./self-replacement.ts";

/** Loses all members but one for good. The survivor is often the read replica, or the voter that the fault has made lag. */
function rescue(round: Round): Action {
  const { cluster, workload, random, log } = round;
  const prefersFaulty = random.chance(0.75);
  let survivor = random.pick(cluster.hosts);
  const prefersReplica = random.chance(0.5);
  return {
    attempt: async (faulty) => {
      if (prefersFaulty) survivor = faulty ?? survivor;
      if (prefersReplica) survivor = cluster.replica ?? survivor;
      log(`  only ${survivor.name} survives`);
      await workload.stop();
      for (const host of cluster.members) {
        cluster.abandoned.add(host);
        await host.stop("SIGKILL");
      }
    },
    finish: async () => {
      const others = cluster.members.filter((host) => host !== survivor);
      await others[2]?.wipe();
      cluster.hosts = [survivor, ...others.slice(0, 2)];
      cluster.replica = undefined;
      await rescueFrom(round, survivor);
      await rejoin(cluster, survivor);
    },
  };
}

/** Replaces a member whose disk has failed. */
function replace(round: Round): Action {
  const { cluster, random, log } = round;
  const host = random.pick(cluster.members);
  return {
    attempt: async () => {
      log(`  ${host.name} loses its disk (signer ${cluster.signer.name})`);
      cluster.abandoned.add(host);
      await host.wipe();
      await tryCommand(round, ["member", "replace", host.name, "--no-wait"]);
    },
    finish: async () => {
      await replaceInPlace(cluster, host);
      cluster.abandoned.clear();
    },
  };
}

/** Moves a member to the spare host, whose name an earlier member may have had. */
function move(round: Round): Action {
  const { cluster, random } = round;
  const { operator, spare } = cluster;
  const old = random.pick(cluster.hosts);
  const args = ["member", "replace", old.name, `--name=${spare.name}`];
  args.push(`--peer-urls=${spare.peerUrl}`);
  const invite = [...args, "--no-wait", "-o", "json"];
  let token: string | undefined;
  return {
    attempt: async () => {
      // A removed member exits. The command removes one that is down before it adds the new one.
      old.mayExit = true;
      if (!old.isRunning) cluster.abandoned.add(old);
      const output = await tryCommand(round, invite);
      if (output === undefined) return;
      joinWith(spare, (token = tokenOf(output)));
      // The fault may make the join fail.
      spare.mayExit = true;
    },
    finish: async () => {
      // Only the signer can admit its replacement.
      if (old === cluster.signer) cluster.abandoned.clear();
      cluster.start(old);
      old.mayExit = true;
      token ??= tokenOf(await operator.retry(...invite));
      if (!spare.isRunning) joinWith(spare, token);
      spare.mayExit = false;
      await operator.out("member", "wait", spare.name);
      await operator.retry(...args);
      await old.wipe();
      cluster.abandoned.clear();
      cluster.hosts = [...cluster.others(old), spare];
      await cluster.useEndpoints(cluster.hosts);
      if (old !== cluster.signer) return;
      cluster.signer = spare;
      // The old disk held the CA key.
      await rotateCa(cluster);
    },
  };
}

/** Renumbers one host or all. The fault may prevent some of the `member move` commands, which are then rerun. */
function addressChange({ cluster, random, log }: Round): Action {
  const { members } = cluster;
  const moved = random.chance(0.5) ? members : [random.pick(members)];
  const pairs = moved.map(({ name, nextAddress }) => `${name}=${nextAddress}`);
  const informed = [...new Set([...moved, cluster.signer])];
  const record = (host: Host) =>
    host.run("kvorumctl", ["member", "move", ...pairs, `--data-dir=${host.dataDir}`]);
  return {
    attempt: async () => {
      log(`  moving ${pairs.join(" ")}`);
      await Promise.all(informed.map(record));
    },
    finish: async () => {
      for (const host of informed) succeeded(await record(host), `member move on ${host.name}`);
      for (const host of moved) {
        await host.stop("SIGKILL");
        await host.renumber();
      }
      for (const host of moved) cluster.start(host);
      await cluster.useEndpoints(cluster.hosts);
      await cluster.catchUp(members);
    },
  };
}

/** Starts on a cluster of the last release. The fault finds one or two members upgraded. */
async function upgrade({ cluster, random, log }: Round): Promise<Action> {
  const { spare } = cluster;
  const [released, current] = [spare.daemon, launcher("kvorum")];
  const left = [...cluster.hosts];
  const next = (): Host => left.splice(random.below(left.length), 1)[0]!;
  const install = async (host: Host, daemon: readonly string[]): Promise<void> => {
    log(`  ${daemon === current ? "upgrading" : "rolling back"} ${host.name}`);
    host.daemon = daemon;
    await cluster.restart(host);
    await cluster.catchUp();
  };
  const first = next();
  await install(first, current);
  if (random.chance(0.3)) {
    await install(first, released);
    await install(first, current);
  }
  const second = next();
  return {
    attempt: async () => {
      log(`  upgrading ${second.name}`);
      second.daemon = current;
      await second.stop("SIGKILL");
      cluster.start(second);
    },
    finish: async () => {
      await cluster.catchUp();
      await install(next(), current);
      spare.daemon = current;
    },
  };
}

function caRotation(round: Round): Action {
  return {
    attempt: async () => void (await tryCommand(round, ["cert", "rotate-ca", "--timeout=15s"])),
    finish: () => rotateCa(round.cluster),
  };
}

/** `cert name list` fails unless every member has the names, including those from before the other actions. */
function sharedName(round: Round): Action {
  const add = ["cert", "name", "add", `${round.random.pick(["a", "b", "c", "d"])}.store.test`];
  return {
    attempt: async () => void (await tryCommand(round, [...add, "--timeout=15s"])),
    finish: async () => {
      await round.cluster.operator.retry(...add);
      await round.cluster.operator.retry("cert", "name", "list");
    },
  };
}

/** Restores a second cluster from the archive, which it shares with production. Later it is reset to a fixture. */
async function trialCopy(round: Round): Promise<Action> {
  const { cluster, workload, random, log } = round;
  const { trialHost: host, archive } = cluster;
  const ctl = async (...args: string[]): Promise<string> =>
    succeeded(await host.run("kvorumctl", [...args, "--command-timeout=60s"]), args.join(" "));
  const recordTimeline = async (): Promise<void> => {
    const { timeline } = JSON.parse(await ctl("backup", "status", "-o", "json")) as {
      timeline: string;
    };
    cluster.trialTimelines.add(timeline);
  };
  const dataDir = `--data-dir=${host.dataDir}`;
  await waitUntilArchived(cluster, await cluster.catchUp());
  const timeline = `--timeline=${cluster.timeline}`;
  const isOneStep = random.chance(0.5);
  log(`  restoring the trial copy with ${isOneStep ? "init --restore" : "backup restore"}`);
  if (!isOneStep) await ctl("backup", "restore", `--from=${archive.url}`, timeline, dataDir);
  const restoreFlags = isOneStep ? [`--restore=${archive.url}`, timeline] : [];
  await initMember(host, restoreFlags, [archive.setting]);
  const script = join(host.dir, "fixture.txt");
  writeFileSync(script, `put ${TRIAL_KEY} yes\nsnapshot save fixture.db\nbackup now\n`);
  await ctl("shell", script);
  await recordTimeline();
  // A copy that production does not outlive would be its successor.
  await workload.waitForWrites(10);
  await waitUntilArchived(cluster, await cluster.catchUp());
  return {
    attempt: async () => {
      log("  resetting the trial copy");
      await ctl("snapshot", "restore", "fixture.db", "--live", "--yes", "--no-save-previous");
      if (archive.isMounted) await host.run("kvorumctl", ["backup", "now"]);
    },
    finish: async () => {
      await waitFor(
        () =>
          ctl("backup", "now")
            .then(recordTimeline)
            .then(() => true),
        "the trial's backup",
        LONG_WAIT,
      );
      await host.erase();
    },
  };
}

/** These leave the members running, so a fault may interrupt them. */
export const ONLINE_ACTIONS: Readonly<Record<string, Prepare>> = {
  "ca-rotation": caRotation,
  "shared-name": sharedName,
  "trial-copy": trialCopy,
};

/** These stop members. */
export const MEMBER_ACTIONS: Readonly<Record<string, Prepare>> = {
  rescue,
  replace,
  "self-replacement": selfReplacement,
  move,
  "add-and-remove": addAndRemove,
  "address-change": addressChange,
  "peer-url-update": peerUrlUpdate,
  upgrade,
  roll,
  "ok-to-stop": okToStop,
};
