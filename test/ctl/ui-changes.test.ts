/** `kvorumctl ui` creates keys and undoes deletions. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { runInProcess } from "../golden/programs.ts";
import { KEYS, type Screen } from "./screen.ts";
import { UiCluster } from "./ui-cluster.ts";

const ui = await UiCluster.start();
after(() => ui.dispose());

async function ctl(...args: string[]): Promise<string> {
  const result = await runInProcess({
    args: [`--endpoints=${ui.cluster.endpoints}`, ...args],
    env: {},
  });
  assert.equal(result.exit, 0, result.stderr.toString());
  return result.stdout.toString();
}

const stored = (prefix: string): Promise<string> =>
  ctl("get", "--prefix", prefix, "-o", "template={{.key}}={{.value}}");

async function confirm(screen: Screen, key: string, question: string, done: string): Promise<void> {
  screen.press(key);
  await screen.shows(`${question} y/n`);
  screen.press("y");
  await screen.shows(done);
}

test("u undoes a deletion without touching neighbors or later writes", async (t) => {
  for (const key of ["a/1", "a/2", "a/3", "b", "c"]) await ctl("put", `/u/${key}`, "old");
  const screen = ui.open(t, ["--prefix", "/u/"]);
  await screen.shows(/> ▸ a\/ +3/);
  await confirm(screen, KEYS.ctrlD, "delete the 3 keys in /u/a/?", "u restores them");
  await screen.shows(/> +b/);
  await confirm(screen, KEYS.ctrlD, "delete /u/b?", "u restores it");
  await screen.shows(/> +c/);
  // The deletion stays on the undo stack after opening the help page or declining the prompt.
  screen.press("?", "?", "u");
  await screen.shows("restore /u/b? y/n");
  screen.press("n");
  await screen.shows("? help");
  await confirm(screen, "u", "undo the deletion: restore /u/b?", "restored /u/b");
  await ctl("put", "/u/a/2", "theirs");
  await ctl("put", "/u/a/4", "theirs");
  await confirm(screen, "u", "2 keys in /u/a/, skipping 1 (rewritten since)?", "restored 2 keys");
  const expected = "/u/a/1=old\n/u/a/2=theirs\n/u/a/3=old\n/u/a/4=theirs\n/u/b=old\n/u/c=old\n";
  assert.equal(await stored("/u/"), expected);

  screen.press("G");
  await screen.shows(/> +c/);
  await confirm(screen, KEYS.ctrlD, "delete /u/c?", "u restores it");
  screen.press("u");
  await screen.shows("restore /u/c? y/n");
  await ctl("put", "/u/c", "theirs");
  screen.press("y");
  await screen.shows("a concurrent write interfered");
  screen.press("u");
  await screen.shows("nothing to restore (rewritten since): /u/c");
  assert.equal(await stored("/u/c"), "/u/c=theirs\n");
});

test("n creates a key in the current directory, and never overwrites one", async (t) => {
  const screen = ui.open(t, ["/n/"]);
  await screen.shows("no keys");
  screen.press("n");
  await screen.shows("new key: /n/_");
  screen.press("db/host\rquite 日本\r");
  await screen.shows("/n/db/host created", /> +host/);
  screen.press("n");
  await screen.shows("new key: /n/db/_");
  screen.press("host\rother\r");
  await screen.shows("not created: /n/db/host already exists");
  screen.press("n\u0015/outside\rv\r");
  await screen.shows("not created: this view is limited to keys under /n/");
  screen.press(`nlong\r${"x".repeat(100)}end`);
  await screen.shows(/^…x+end_$/m);
  screen.press(KEYS.ctrlC);
  await screen.shows("? help");
  assert.equal((await stored("/n/")) + (await stored("/outside")), "/n/db/host=quite 日本\n");
});

test("with --read-only, n does not prompt", async (t) => {
  const screen = ui.open(t, ["--read-only", "/n/"]);
  await screen.shows("read-only");
  screen.press("n");
  await screen.shows("cannot modify anything with --read-only");
});
