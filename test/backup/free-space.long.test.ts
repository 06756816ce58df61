/** Writes large files to the disk of a member, which must keep accepting writes. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import type { ServerKind } from "../harness/server-kind.ts";
import { SmallDisk } from "../harness/small-disk.ts";
import { waitFor } from "../harness/wait-for.ts";

const MIB = 1 << 20;
const DISK_MIB = 256;
const DATA_MIB = 8;
/** The space that lasting and temporary files leave on a disk of that size. */
const [NEED_MIB, TEMPORARY_NEED_MIB] = [64, 32];
const REFUSAL = /not enough space for .*\d+ MiB missing, because the member with PID/;

const probe = SmallDisk.create(1);
const skip = typeof probe === "string" && probe;
const etcd = await goTools("etcd");

const createDisk = (): string => (SmallDisk.create(DISK_MIB) as SmallDisk).dir;

function leaveFree(disk: string, mebibytes: number): void {
  rmSync(join(disk, "filler"), { force: true });
  const { bavail, bsize } = statfsSync(disk);
  writeFileSync(join(disk, "filler"), Buffer.alloc(bavail * bsize - mebibytes * MIB));
}

/** Puts one directory of a member on a small disk, under a path that exists only in the member's mount namespace. */
async function setUp(t: TestContext, flag = "data-dir", kind: ServerKind = "kvorum") {
  const disk = createDisk();
  const cluster = await Cluster.create({ size: 1, kind });
  t.after(async () => {
    await cluster.dispose();
    for (const name of readdirSync(disk)) rmSync(join(disk, name), { recursive: true });
  });
  const [member, volume] = [cluster.member(0), join(cluster.dir, "volume")];
  mkdirSync(volume);
  const mount = `mount --bind ${disk} ${volume} && exec "$@"`;
  member.command = ["unshare", "--mount", "sh", "-c", mount, "sh", ...member.command];
  member.flags[flag] = join(volume, "m0");
  await cluster.startAll();
  const put = (key: string, bytes = 1) =>
    cluster.clientOf(member).put(key).value(randomBytes(bytes));
  for (let i = 0; i < DATA_MIB; i++) await put(`key${i}`, MIB);
  const ctl = kvorumctl(member.endpoint);
  /** In the script, `"$@"` is kvorumctl. */
  const sh = async (script: string): Promise<string> => {
    const shell = ["sh", "-ec", `cd ${cluster.dir}; ${script}`, "sh"];
    const wrapped = new Ctl(ctl.name, [...shell, ...ctl.command], ctl.endpoints);
    const { code, stdout, stderr } = await wrapped.run([], { timeoutMs: 90_000 });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  return { disk, member, put, sh };
}

for (const kind of ["kvorum", "etcd"] as const) {
  for (const flag of ["data-dir", "wal-dir"]) {
    const options = { skip: skip || (kind === "etcd" && etcd.skip) };
    test(`a save leaves space beside the ${flag} of ${kind}`, options, async (t) => {
      const { disk, put, sh } = await setUp(t, flag, kind);
      leaveFree(disk, NEED_MIB + DATA_MIB / 2);
      const save = `"$@" snapshot save ${disk}/a.db`;
      await assert.rejects(sh(save), REFUSAL);
      await assert.rejects(sh(`${save} --compress`), REFUSAL);
      await assert.rejects(sh(`"$@" snapshot save - >${disk}/b.db`), REFUSAL);
      await assert.rejects(sh(`"$@" export key >${disk}/b.db`), REFUSAL);
      // The first user cannot see the member's descriptors, and the second cannot see its process.
      await assert.rejects(sh(`unshare --user --map-root-user ${save}`), /because the member/);
      await assert.rejects(sh(`unshare --pid --fork --mount-proc ${save}`), /the member in /);
      assert.deepEqual(readdirSync(disk).toSorted(), ["b.db", "filler", "m0"]);
      await sh(`KVORUM_MIN_FREE_BYTES=0 ${save}`);
      await put("a");
    });
  }
}

test("a job recovers with a lower --keep, and keeps its last snapshot", { skip }, async (t) => {
  const { disk, sh } = await setUp(t, "wal-dir");
  const save = (keep: number) => sh(`"$@" snapshot save ${disk}/saved/ --keep ${keep}`);
  const list = (): string[] => readdirSync(`${disk}/saved`).toSorted();
  for (let run = 0; run < 3; run++) await save(14);
  leaveFree(disk, NEED_MIB + DATA_MIB / 2);
  // A run in progress holds its file open, unlike a killed one.
  const part = `${disk}/saved/${list()[0]}.part`;
  const running = openSync(part, "w");
  await assert.rejects(save(14), REFUSAL).finally(() => closeSync(running));
  assert.equal(list().length, 4);
  await assert.rejects(save(14), /lower --keep/);
  assert.equal(list().length, 3);
  await save(2);
  const kept = list();
  assert.equal(kept.length, 2);
  leaveFree(disk, NEED_MIB - DATA_MIB);
  await assert.rejects(save(1), REFUSAL);
  assert.deepEqual(list(), kept);
});

for (const flag of ["--compress", "--compress=false"]) {
  test(`with ${flag}, backups are given up only if the save then fits`, { skip }, async (t) => {
    const { disk, sh } = await setUp(t, "wal-dir");
    const save = (keep: number) => sh(`"$@" snapshot save ${disk}/saved/ ${flag} --keep ${keep}`);
    for (let run = 0; run < 3; run++) await save(14);
    leaveFree(disk, NEED_MIB - 1.5 * DATA_MIB);
    for (const keep of [14, 1])
      await assert.rejects(save(keep), /or else (add --compress, or )?save to another disk/);
    leaveFree(disk, NEED_MIB - DATA_MIB / 2);
    for (const keep of [14, 3]) await assert.rejects(save(keep), /lower --keep to 2,/);
    assert.equal(readdirSync(`${disk}/saved`).length, 3);
    await save(2);
  });
}

test("temporary files and restores leave space, but may fill another disk", { skip }, async (t) => {
  const { disk, put, sh } = await setUp(t, "wal-dir");
  await sh('"$@" snapshot save a.db; gzip -k a.db; "$@" config set backup-to file://$PWD/archive');
  await sh('"$@" backup now');
  const other = createDisk();
  for (const path of [disk, other]) leaveFree(path, TEMPORARY_NEED_MIB + DATA_MIB / 2);
  for (const script of [
    'TMPDIR=$D "$@" snapshot status a.db.gz',
    'TMPDIR=$D "$@" backup verify',
    '"$@" backup restore --from file://$PWD/archive --output $D/out',
    '"$@" snapshot restore a.db --data-dir $D/out',
    '"$@" snapshot restore a.db --data-dir $D/out --storage-engine rocksdb',
  ]) {
    await assert.rejects(sh(`D=${disk}; ${script}`), REFUSAL, script);
    assert.deepEqual(readdirSync(disk).toSorted(), ["filler", "m0"], script);
    await sh(`D=${other}; ${script}; rm -rf $D/out`);
  }
  // A live restore into this member would fail its own check first.
  const neighbor = await setUp(t, "wal-dir");
  const restore = `"$@" snapshot restore a.db --live --yes --save-previous ${disk}/out`;
  await assert.rejects(neighbor.sh(`"$@" snapshot save a.db; ${restore}`), REFUSAL);
  assert.equal(await sh("find archive -name '*-failed.json'"), "");
  await put("a");
});

test("an archive leaves space, and recovers with a lower retention", { skip }, async (t) => {
  const { disk, member, put, sh } = await setUp(t, "wal-dir");
  await sh(`"$@" config set backup-to file://${disk}/archive`);
  for (let run = 0; run < 3; run++) await sh('"$@" put a 1; "$@" backup now');
  leaveFree(disk, NEED_MIB + DATA_MIB / 2);
  await assert.rejects(sh('"$@" backup now'), REFUSAL);
  await put("a");
  await sh('"$@" config set backup-retention-count 1; "$@" backup prune --retention-count 1 --yes');
  await waitFor(() => sh('"$@" backup now'), "a snapshot", { timeoutMs: 90_000 });
  assert.equal(member.hasLogged("the disk is nearly full"), false);
});
