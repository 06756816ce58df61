/** Tests the provenance of snapshot files with etcd's programs, on a terminal, and in a live restore. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster } from "../harness/cluster.ts";
import { Ctl, kvorumctl } from "../harness/ctl.ts";
import { goTools } from "../harness/go-tools.ts";
import { runCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { checkCurrentSnapshots } from "./current-snapshots.ts";
import { readLastBackup } from "./last-backup.ts";

const tools = await goTools("etcd", "etcdctl", "etcdutl");
const { skip } = tools;
const path = tools.skip === false ? tools.path : { etcdctl: "", etcdutl: "" };

const status = async (file: string) =>
  JSON.parse(await kvorumctl("127.0.0.1:1").out("snapshot", "status", file, "-ojson"));

async function onTerminal(ctl: Ctl, args: readonly string[], input = ""): Promise<string> {
  const script = ["sh", "-c", 'stty cols 200 rows 50; exec "$@"', "sh", ...ctl.command];
  return (await new Ctl(ctl.name, script, ctl.endpoints).run(args, { pty: true, input })).stdout;
}

test("a snapshot of etcd is current, or is marked as unconfirmed", { skip }, (t) =>
  checkCurrentSnapshots(t, "etcd"),
);

test("a member marks etcdctl's snapshots, and counts only confirmed ones", { skip }, async (t) => {
  const cluster = await Cluster.start({ size: 2 });
  t.after(() => cluster.dispose());
  const [lost, survivor] = [cluster.member(0), cluster.member(1)];
  const file = join(cluster.dir, "a.db");
  const save = async (member: typeof lost): Promise<boolean[]> => {
    const before = await readLastBackup(member);
    await waitFor(() => Date.now() / 1000 > before + 1, "the next second");
    await new Ctl("etcdctl", [path.etcdctl], member.endpoint).out("snapshot", "save", file);
    return [(await status(file)).confirmed, (await readLastBackup(member)) > before];
  };
  assert.deepEqual(await save(lost), [true, true]);
  await lost.kill();
  await waitFor(async () => (await cluster.statusOf(survivor)).leader === "0", "no leader");
  assert.deepEqual(await save(survivor), [false, false]);
});

test("a live restore names another cluster, and etcdutl restores a marked file", {
  skip,
}, async (t) => {
  const own = await Cluster.start({ size: 1 });
  const other = await Cluster.start({ size: 1, kind: "etcd" });
  t.after(() => Promise.all([own.dispose(), other.dispose()]));
  const ctl = kvorumctl(own.endpoints);
  const [same, marked, plain] = [join(own.dir, "s"), join(own.dir, "m"), join(own.dir, "p")];
  assert.match(await onTerminal(ctl, ["snapshot", "save", same]), /confirmed: +yes[^{]*status/);
  await kvorumctl(other.endpoints).out("snapshot", "save", marked);
  await new Ctl("etcdctl", [path.etcdctl], other.endpoints).out("snapshot", "save", plain);
  assert.equal((await status(marked)).hash, (await status(plain)).hash);
  assert.match(await onTerminal(ctl, ["snapshot", "status", plain]), /taken: +not recorded/);
  const restored = await runCommand(path.etcdutl, ["snapshot", "restore", marked], {
    cwd: own.dir,
  });
  assert.equal(restored.code, 0, restored.stderr);
  assert.equal((await status(join(own.dir, "default.etcd/member/snap/db"))).time, null);
  const offline = ["snapshot", "restore", same, `--data-dir=${own.dir}/new`];
  assert.match(
    await onTerminal(ctl, offline),
    /^[^{]*Restored member default[^{]*Start the member/,
  );

  const live = (file: string) => ["snapshot", "restore", file, "--live", "--no-save-previous"];
  const warning = /Warning: .* from another cluster/;
  assert.doesNotMatch(await ctl.out(...live(same), "--dry-run"), warning);
  assert.match(await ctl.out(...live(plain), "--dry-run"), warning);
  assert.match(await onTerminal(ctl, live(marked), "n\n"), warning);
  const prefix = await ctl.run([
    "snapshot",
    "restore",
    marked,
    "--live",
    "--prefix=/",
    "--dry-run",
  ]);
  assert.match(prefix.stderr, warning);
  assert.match(await ctl.out(...live(marked), "--yes"), warning);
  const quiet = await ctl.run([...live(marked), "--yes", "--quiet"]);
  assert.deepEqual([quiet.code, quiet.stdout], [0, ""]);
  assert.match(quiet.stderr, /^Warning: .* from another cluster.*\n$/);
  assert.doesNotMatch(await ctl.out(...live(same), "--dry-run"), warning);

  await own.member(0).stop();
  own.member(0).wipe();
  await own.member(0).start();
  assert.match(await ctl.out(...live(same), "--dry-run"), /another cluster, which has the same ID/);
});
