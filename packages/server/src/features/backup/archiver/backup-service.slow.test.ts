import assert from "node:assert/strict";
import { test } from "node:test";
import { InvitationChange } from "@kvorum/proto";
import { MEMBER } from "../../../store/auth/caller.ts";
import { hashToken } from "../../../store/auth/simple-tokens.ts";
import type { Encryptor } from "../../../base/age/cipher.ts";
import { findHoles, findSpans } from "../../../store/archive/spans.ts";
import { saveSnapshot } from "../../../testing/sim/restore-operator.ts";
import { ARCHIVE_OUTAGE, NO_ARCHIVE_FAULTS } from "../../../testing/sim/sim-archive.ts";
import {
  addAdmin,
  logIn,
  put,
  type SimCluster,
  SimWorld,
} from "../../../testing/sim/sim-cluster.ts";

const BACKUP = { backup: {} };
/** Real encryption runs on another thread, which simulated time does not wait for. */
const encryptor: Encryptor = {
  recipients: ["age1test"],
  encrypt: (data) => Promise.resolve(data),
  encryptStream: (chunks) => chunks,
};

async function waitForError(world: SimWorld, cluster: SimCluster): Promise<string> {
  await world.waitFor("an error", () => cluster.status.progress!.error !== "");
  return cluster.status.progress!.error;
}

test("--force-new-cluster starts a new timeline of the same lineage", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP, BACKUP, BACKUP);
    await put(cluster.api, "a", "1");
    await cluster.whenArchived();
    const before = cluster.status;
    for (const machine of cluster.machines.slice(1)) machine.retire();
    await cluster.restart(0, { ...BACKUP, settings: { forceNewCluster: true } });
    await put(cluster.api, "a", "2");
    await cluster.whenArchived();
    const [old, rescued] = await world.timelines();
    assert.equal(findSpans(old!).at(-1)!.end.revision, before.progress!.restorableRevision);
    const { id, parent, lineage } = rescued!.manifest!;
    assert.equal(id, cluster.status.timeline);
    assert.equal(parent, old!.id);
    assert.equal(lineage, before.lineage);
  }));

test("the archiver resigns when it restarts without --backup-to, and its spool is removed", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({ backup: { spoolBytesMax: 16_384 } });
    await cluster.whenArchived();
    world.archive.faults = ARCHIVE_OUTAGE;
    await put(cluster.api, "a", "x".repeat(2_000));
    await world.waitFor("the spool", () => cluster.status.spoolBytes > 0);
    await cluster.restart(0, {});
    await world.waitFor("the resignation", () => !cluster.status.enabled);
    assert.equal(cluster.status.lagMs, 0);
    assert.equal(cluster.status.progress!.error, "");
    const names = await cluster.machines[0]!.files.readdir("/data/member");
    assert.ok(!names.includes("backup-spool"));
  }));

test("another cluster's archive is refused, until a live restore from it adopts its lineage", () =>
  SimWorld.run(async (world) => {
    const original = await world.startCluster(BACKUP);
    await original.whenArchived();
    const { lineage } = original.status;
    const file = await saveSnapshot(original.api);
    original.machines[0]!.retire();

    // A new cluster writes nothing to the archive.
    const cluster = await world.startCluster(BACKUP);
    const writes = world.archive.written.length;
    assert.match(await waitForError(world, cluster), /holds the backups of another cluster/);
    await put(cluster.api, "a", "1");
    await world.clock.sleep(10_000);
    assert.equal(world.archive.written.length, writes);

    // After a live restore, the archive is its own.
    await cluster.restore(file);
    await cluster.whenArchived();
    assert.equal(cluster.status.lineage, lineage);
  }));

test("a live restore before the first snapshot does not make the cluster's own archive foreign", () =>
  SimWorld.run(async (world) => {
    const file = await saveSnapshot((await world.startCluster({})).api);
    const cluster = await world.startCluster({});
    await cluster.restart(0, BACKUP);
    await world.waitFor("the manifest", () => world.archive.objects.size > 0);
    world.archive.faults = ARCHIVE_OUTAGE;
    await cluster.restore(file);
    await cluster.restore(file);
    assert.equal(cluster.status.progress!.snapshotTime, 0);
    world.archive.faults = NO_ARCHIVE_FAULTS;
    await cluster.whenArchived();
  }));

test("a restarted archiver does not undo the reports that it has yet to reapply", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP, {}, {});
    await cluster.whenArchived();
    await world.clock.sleep(5_000);
    const snapshotIndex = (): number => cluster.status.progress!.snapshotIndex;
    const first = snapshotIndex();
    await cluster.api.features.backup.service.requestSnapshot(cluster.api.getCaller);
    await world.waitFor("the report", () => snapshotIndex() > first, 1);
    const second = snapshotIndex();
    world.archive.faults = ARCHIVE_OUTAGE;
    for (const machine of cluster.machines) machine.crash();
    // Without a quorum, the archiver cannot learn that its last report is committed.
    for (const machine of cluster.machines) {
      machine.start();
      await world.clock.sleep(3_000);
    }
    await world.clock.sleep(10_000);
    assert.equal(snapshotIndex(), second);
  }));

test("an archiver that crashes before it reports its first snapshot leaves no hole", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    const isPublished = (): boolean =>
      world.archive.written.some(([name]) => /snapshots\/.*json$/.test(name));
    await world.waitFor("the snapshot", isPublished, 1);
    world.archive.faults = ARCHIVE_OUTAGE;
    await cluster.restart(0, BACKUP);
    await put(cluster.api, "a", "1");
    await world.clock.sleep(3_000);
    assert.equal(cluster.status.progress!.snapshotIndex, 0);
    world.archive.faults = NO_ARCHIVE_FAULTS;
    await cluster.whenArchived();
    assert.deepEqual((await world.timelines()).flatMap(findHoles), []);
  }));

test("a member without recipients adds nothing to an encrypted archive", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({ backup: { encryptor } });
    await cluster.whenArchived();
    await cluster.restart(0, BACKUP);
    const writes = world.archive.written.length;
    await put(cluster.api, "a", "1");
    assert.match(await waitForError(world, cluster), /is encrypted, but this member has no/);
    await world.clock.sleep(10_000);
    assert.equal(world.archive.written.length, writes);
    await cluster.restart(0, { backup: { encryptor } });
    await cluster.whenArchived();
    assert.equal(cluster.status.progress!.gapsTotal, 0);
  }));

test("erasure fails while the archive still needs the log, and causes no gap", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP, BACKUP, BACKUP);
    const erase = async (): Promise<string[]> => {
      const errors: string[] = [];
      const request = { compactRevision: 0, force: true };
      for await (const { error } of cluster.api.features.history.erasure.eraseAll(
        request,
        cluster.api.getCaller,
      ))
        errors.push(error);
      return errors;
    };
    await cluster.whenArchived();
    world.archive.faults = ARCHIVE_OUTAGE;
    await put(cluster.api, "a", "1");
    assert.deepEqual(await erase(), Array(3).fill("continuous backup still needs its log"));
    world.archive.faults = NO_ARCHIVE_FAULTS;
    assert.deepEqual(await erase(), ["", "", ""]);
    await cluster.whenArchived();
    assert.equal(cluster.status.progress!.gapsTotal, 0);
  }));

test("tokens and invitations stay out of the archive", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    const { api, machines, record } = cluster;
    await cluster.whenArchived();

    // The log gets a token, an invitation and an ordinary value.
    await addAdmin(api, "root", "the password");
    await api.changeAuth("authEnable", {});
    const { token } = await api.authenticate({ name: "root", password: "the password" });
    const secretHash = Buffer.from("the invitation's secret");
    const invitation = InvitationChange.create({ id: "i", name: "m2", expires: 2e12, secretHash });
    await machines[0]!.member!.core.proposals.submit("invitation", invitation, MEMBER);
    const root = await logIn(api, "root", "the password");
    await put(root, "a", "a visible value");
    const { index } = await cluster.api.features.backup.service.requestSnapshot(root.getCaller);
    await world.waitFor("the snapshot", () => cluster.status.progress!.snapshotIndex >= index);

    // Only the value reaches the archive.
    const log = Buffer.concat(record.entries.map(({ entry }) => entry.data));
    const archived = Buffer.concat(world.archive.written.map(([, data]) => data));
    for (const secret of [hashToken(token), secretHash]) {
      assert.equal(log.includes(secret), true);
      assert.equal(archived.includes(secret), false);
    }
    assert.ok(archived.includes("a visible value"));
  }));

test("a mistyped --backup-to loses nothing once it is corrected", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    await cluster.whenArchived();
    const list = () => Promise.reject(new Error("no such bucket"));
    await cluster.restart(0, { ...BACKUP, store: { url: "sim://typo", list } });
    await put(cluster.api, "a", "1");
    assert.equal(await waitForError(world, cluster), "no such bucket");
    await world.clock.sleep(20_000);
    await cluster.restart(0, BACKUP);
    await cluster.whenArchived();
    assert.equal(cluster.status.progress!.gapsTotal, 0);
    assert.deepEqual((await world.timelines()).flatMap(findHoles), []);
  }));

test("an archive that denies deletes is reported, and keeps its archiver", () =>
  SimWorld.run(async (world) => {
    const flags = { ...BACKUP, store: { delete: () => Promise.reject(new Error("denied")) } };
    const cluster = await world.startCluster(flags, flags, flags);
    assert.equal(await waitForError(world, cluster), "denied");
    const seen = new Set<string>();
    for (let second = 0; second < 90; second++) {
      await put(cluster.api, "a", String(second));
      await world.clock.sleep(1_000);
      seen.add(`${cluster.status.archiver} ${cluster.status.progress!.error}`);
    }
    assert.deepEqual([...seen], [`${cluster.status.archiver} denied`]);
    await cluster.whenArchived();
  }));

test("a member whose spool has overflowed does not take over from one that has the log", () =>
  SimWorld.run(async (world) => {
    const settings = { snapshotCount: 1, catchupEntries: 1 };
    const cluster = await world.startCluster({ ...BACKUP, settings }, {}, {});
    await cluster.whenArchived();
    await cluster.restart(1, { backup: { spoolBytesMax: 1 }, settings });

    // An outage overflows the second member's spool.
    world.archive.faults = { ...NO_ARCHIVE_FAULTS, isDownFor: () => true };
    for (let second = 0; second < 15; second++) {
      await put(cluster.api, "a", "x".repeat(1_000));
      await world.clock.sleep(1_000);
    }

    // The archive stays down for the archiver alone, which still keeps its role.
    const { archiver } = cluster.status;
    world.archive.faults = { ...NO_ARCHIVE_FAULTS, isDownFor: (name) => name === archiver };
    await world.clock.sleep(60_000);
    world.archive.faults = NO_ARCHIVE_FAULTS;
    await cluster.whenArchived();
    assert.equal(cluster.status.archiver, archiver);
    assert.equal(cluster.status.progress!.gapsTotal, 0);
  }));

test("a timeline that a live restore ends before its first snapshot counts as a gap", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    await cluster.whenArchived();
    const file = await saveSnapshot(cluster.api);
    world.archive.faults = ARCHIVE_OUTAGE;
    await cluster.restore(file);
    assert.equal(cluster.status.progress!.gapsTotal, 0);
    await cluster.restore(file);
    assert.match(cluster.status.progress!.lastGap!.reason, /before its first snapshot/);
  }));

test("a rescued member without --backup-to reports backup as disabled", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster({}, BACKUP, {});
    await cluster.whenArchived();
    for (const machine of cluster.machines.slice(1)) machine.retire();
    await cluster.restart(0, { settings: { forceNewCluster: true } });
    assert.equal(cluster.status.enabled, true);
    await world.waitFor("the resignation", () => !cluster.status.enabled);
  }));

test("an outage right after a live restore counts as a gap", () =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP);
    await cluster.whenArchived();
    const file = await saveSnapshot(cluster.api);
    world.archive.faults = ARCHIVE_OUTAGE;
    await cluster.restore(file);
    await put(cluster.api, "a", "1");
    await world.clock.sleep(45_000);
    world.archive.faults = NO_ARCHIVE_FAULTS;
    await cluster.whenArchived();
    assert.match(cluster.status.progress!.lastGap!.reason, /for some time after a live restore/);
  }));

for (const [obstacle, outageMs] of [
  ["a long upload interval", 0],
  ["a loss of the quorum", 60_000],
] as const) {
  test(`an archiver that lacks entries records no gap despite ${obstacle}`, () =>
    SimWorld.run(async (world) => {
      const backup = { uploadIntervalMs: 20_000 };
      const settings = { snapshotCount: 1, catchupEntries: 1 };
      const noSpool = { backup: { ...backup, spoolBytesMax: 1 }, settings };
      const cluster = await world.startCluster(noSpool, {}, {});
      await cluster.whenArchived();
      await cluster.restart(1, { backup });
      assert.equal(cluster.status.archiver, cluster.machines[0]!.name);

      // Writes overflow the spool of the archiver.
      while (cluster.status.progress!.uploadIntervalMs === backup.uploadIntervalMs) {
        await put(cluster.api, "a", "x".repeat(1_000));
        await world.clock.sleep(1_000);
      }

      // The other members are down for the length of the outage, if any.
      const stopped = outageMs > 0 ? cluster.machines.slice(1) : [];
      for (const machine of stopped) machine.crash();
      await world.clock.sleep(outageMs);
      for (const machine of stopped) machine.start();

      // The member that has the entries takes over.
      await cluster.whenArchived();
      const { archiver, progress } = cluster.status;
      assert.equal(archiver, cluster.machines[1]!.name);
      assert.equal(progress!.gapsTotal, 0);
    }));
}

test("an archiver that applies the log late keeps its role, unless it stops applying", (t) =>
  SimWorld.run(async (world) => {
    const cluster = await world.startCluster(BACKUP, BACKUP, BACKUP);
    await cluster.whenArchived();
    const { archiver } = cluster.status;
    const slow = cluster.machines.find(({ name }) => name === archiver)!.member!;
    const leader = cluster.machines.find(({ member }) => member!.isLeader)!;
    const host = cluster.network.node(slow.identity.memberId)!;
    const receive = host.receive.bind(host);
    let delayMs = 0;
    t.mock.method(host, "receive", (messages: Parameters<typeof receive>[0]) => {
      if (messages[0]!.type === "MsgApp") world.clock.setTimer(delayMs, () => receive(messages));
      else receive(messages);
    });
    const writeFor = async (seconds: number): Promise<string> => {
      for (let count = 0; count < 2 * seconds; count++) {
        await put(leader.api!, "a", "1");
        await world.clock.sleep(500);
      }
      return leader.member!.features.backup.service.status().archiver;
    };

    // The archiver receives entries later and later, up to six seconds.
    for (; delayMs < 6_000; delayMs += 500) await writeFor(1);
    assert.equal(await writeFor(45), archiver);

    // It receives no more entries.
    delayMs = 600_000;
    assert.notEqual(await writeFor(45), archiver);
  }));
