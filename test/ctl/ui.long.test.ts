/** `kvorumctl ui` end to end, on an emulated terminal. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { assertGolden, KEYS } from "./screen.ts";
import { UiCluster } from "./ui-cluster.ts";

let ui: UiCluster;

before(async () => {
  ui = await UiCluster.start();
});
after(() => ui.dispose());

test("keys are shown as a tree, next to the selected key's value", async (t) => {
  await ui.ctl("put", "/shop/config", '{"port":8080,"host":"db.example","features":["a","b"]}');
  await ui.ctl("put", "/shop/db/host", "db1");
  await ui.ctl("put", "/shop/db/port", "5432");
  await ui.ctl("put", "/shop/名前/日本語", "こんにちは");
  const screen = ui.open(t, ["/shop/"]);
  await screen.waitForText("config", /db\/ +2/, /名前\/ +1/, "8080");
  screen.press(KEYS.down, KEYS.enter);
  await screen.waitForText("host", "port", "▾ db/");
  screen.press(KEYS.down);
  await screen.waitForText("db1");
  assertGolden(screen.text.replace(/revision \d+/, "revision N"), "ui-keys.txt");
  screen.press("q");
  assert.equal(await screen.exited, 0);
  screen.assertRestored();
});

test("the UI can edit a key, show its history, undo the edit, and delete and restore it", async (t) => {
  await ui.ctl("put", "/life/name", "first");
  await ui.ctl("put", "/life/name", "second");
  const screen = ui.open(t, ["/life/"], { env: { EDITOR: "sed -i s/second/third/" } });
  await screen.waitForText("second");
  screen.press("e");
  await screen.waitForText("/life/name changed", "third");
  screen.press("h");
  await screen.waitForText("-second", "+third", "created");
  screen.press(KEYS.escape);
  await screen.waitForText(/│ third$/m);
  screen.press("u");
  await screen.waitForText("revert /life/name to second? y/n");
  screen.press("y");
  await screen.waitForText("/life/name reverted");
  assert.equal(await ui.ctl("get", "/life/name"), "/life/name\nsecond\n");
  screen.press(KEYS.ctrlD);
  await screen.waitForText("delete /life/name? y/n");
  screen.press("n");
  await screen.waitForText("? help");
  screen.press(KEYS.ctrlD);
  await screen.waitForText("delete /life/name? y/n");
  screen.press("y");
  await screen.waitForText("deleted; u restores it", "no keys");
  screen.press("u");
  await screen.waitForText("undo the deletion: restore /life/name? y/n");
  screen.press("y");
  await screen.waitForText("restored /life/name", /> +name/);
  assert.equal(await ui.ctl("get", "/life/name"), "/life/name\nsecond\n");
});

test("long values and long changes can be scrolled to the end", async (t) => {
  const lines = Array.from({ length: 60 }, (_, i) => `line ${i}`);
  await ui.ctl("put", "/long/text", lines.join("\n"));
  await ui.ctl("put", "/long/text", lines.map((line) => `${line} ${"x".repeat(50)}`).join("\n"));
  const screen = ui.open(t, ["/long/"]);
  await screen.waitForText(/│ line 0 x{32}$/m, "more lines; Enter scrolls");
  screen.press(KEYS.enter, "G");
  await screen.waitForText(/│ line 59 x{31}$/m, /│ x{19}$/m);
  screen.press(KEYS.escape);
  await screen.waitForText("more lines; Enter scrolls");
  screen.press("h");
  await screen.waitForText("created", "-line 0", "more lines; Enter shows them");
  screen.press(KEYS.enter, "G");
  await screen.waitForText(/│ \+line 59 x+$/m);
  screen.press(KEYS.escape);
  await screen.waitForText("created", "-line 0");
});

test("a member that is down is reported with a remedy", async (t) => {
  const threeMembers = await UiCluster.start({ size: 3 });
  t.after(() => threeMembers.dispose());
  const screen = threeMembers.open(t);
  screen.press("2");
  await screen.waitForText("All is well.", /m2 +(?:leader|follower) +ok/);
  await threeMembers.cluster.member(2).kill();
  await screen.waitForText(/m2 +down/, /^m2: /m, /^ {4}/m);
  screen.resize(60, 24);
  await screen.waitForText(/^m0 +(?:leader|follower) +ok .*\d$/m);
  screen.resize(80, 24);
  await threeMembers.cluster.member(1).kill();
  await screen.waitForText("no leader: keys may be stale");
});

test("the UI has pages for members, changes, leases and users", async (t) => {
  const granted = await ui.ctl("lease", "grant", "600");
  const [, lease = ""] = /lease (\w+)/.exec(granted) ?? [];
  await ui.ctl("put", "--lease", lease, "/leased", "x");
  await ui.ctl("user", "add", "alice:secret");
  await ui.ctl("role", "add", "reader");
  await ui.ctl("role", "grant-permission", "--prefix", "reader", "read", "/app/");
  await ui.ctl("user", "grant-role", "alice", "reader");
  const screen = ui.open(t, []);
  await screen.waitForText("/leased");
  screen.press("2");
  await screen.waitForText(/m0 +leader +ok +kvorum/, "All is well.", "requests per second");
  screen.press("3");
  await screen.waitForText("all keys: waiting for changes");
  await ui.ctl("put", "/live/a", "hello");
  await screen.waitForText("all keys: 1 change", /> \/live\/a +hello/);
  screen.press("4");
  await screen.waitForText(lease, "/leased", "600 s");
  screen.press("5");
  await screen.waitForText("authentication is disabled", "> alice", "read /app/*");
  screen.press("?");
  await screen.waitForText("Ctrl-C");
  assertGolden(screen.text, "ui-help.txt");
  screen.press("?", KEYS.ctrlC);
  assert.equal(await screen.exited, 0);
  screen.assertRestored();
});

test("with --read-only, no key binding writes", async (t) => {
  await ui.ctl("put", "/safe/key", "value");
  const before = await ui.ctl("get", "/safe/key", "-w", "json");
  const screen = ui.open(t, ["--read-only", "/safe/"]);
  await screen.waitForText("read-only", /│ value$/m);
  for (const key of ["n", "e", "u", KEYS.ctrlD]) {
    screen.press(key);
    await screen.waitForText("cannot modify anything with --read-only");
    screen.press("y");
    await screen.waitForText("? help");
  }
  assert.equal(extractKvs(await ui.ctl("get", "/safe/key", "-w", "json")), extractKvs(before));
});

test('"/" filters keys by substring, and ":" jumps to a key', async (t) => {
  for (const name of ["alpha", "beta", "gamma"]) await ui.ctl("put", `/find/${name}/port`, name);
  const screen = ui.open(t, ["/find/"]);
  await screen.waitForText("alpha/");
  screen.press("/a/po");
  await screen.waitForText("3 of 3 keys", "/find/gamma/port");
  screen.press("\u007f\u007f\u007f\u007fbeta", KEYS.enter);
  await screen.waitForText("1 of 3 keys", /│ beta$/m);
  screen.press(":/find/gamma/port", KEYS.enter);
  await screen.waitForText(/> +port/, "▾ gamma/", /│ gamma$/m);
  screen.press(":/find/delta", KEYS.enter);
  await screen.waitForText("/find/delta not found");
  screen.press(":/shop/config", KEYS.enter);
  await screen.waitForText("this view is limited to keys under /find/");
});

test("control characters and binary data are escaped", async (t) => {
  await ui.ctl("put", "/odd/a", "\u001b[2J\u001b[31mred\ttab 👍🏽 👨‍👩‍👧");
  await ui.ctl("put", "/odd/\u001b[31m", "v");
  const screen = ui.open(t, ["/odd/"]);
  await screen.waitForText(String.raw`"\x1b[31m"`);
  screen.press(KEYS.down);
  await screen.waitForText(String.raw`\x1b[2J\x1b[31mred  tab`);
  assert.doesNotMatch(screen.rawOutput, /\p{Cc}\[31m/u);
});

test("the UI reports a lost connection and reconnects", async (t) => {
  const singleMember = await UiCluster.start();
  t.after(() => singleMember.dispose());
  const member = singleMember.cluster.member(0);
  const screen = singleMember.open(t);
  await screen.waitForText("no keys");
  await member.kill();
  await screen.waitForText("no connection");
  member.spawn();
  await screen.waitForNoText("no connection");
  await singleMember.ctl("put", "back", "again");
  await screen.waitForText(/> +back/, "again");
});

test("with etcd, all pages work, and the history page explains its limits", async (t) => {
  const tools = await goTools("etcd");
  if (tools.skip !== false) return t.skip(tools.skip);
  const etcd = await UiCluster.start({ kind: "etcd" });
  t.after(() => etcd.dispose());
  await etcd.ctl("put", "/life/name", "first");
  await etcd.ctl("put", "/life/name", "second");
  const screen = etcd.open(t, ["/life/"]);
  await screen.waitForText(/│ second$/m);
  screen.press("h");
  await screen.waitForText("-first", "+second", "no history before its last compaction");
  screen.press("u");
  await screen.waitForText("revert /life/name to first? y/n");
  screen.press("y");
  await screen.waitForText("/life/name reverted");
  assert.equal(await etcd.ctl("get", "/life/name"), "/life/name\nfirst\n");
  screen.press("2");
  await screen.waitForText(/m0 +leader +ok +etcd 3\./, "No problems found", "requests per second");
  screen.press("3");
  await screen.waitForText("/life/: waiting for changes");
  await etcd.ctl("put", "/life/name", "third");
  await screen.waitForText("/life/: 1 change", /> \/life\/name +third/);
  screen.press("4");
  await screen.waitForText("no leases");
  screen.press("5");
  await screen.waitForText("authentication is disabled", "no users");
});

/** Extracts the key-value pairs without the header, whose term and revision may differ. */
const extractKvs = (json: string): string =>
  JSON.stringify((JSON.parse(json) as { kvs: unknown }).kvs);
