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

const readPrefix = (prefix: string): Promise<string> =>
  ctl("get", "--prefix", prefix, "-o", "template={{.key}}={{.value}}");

async function confirm(
  screen: Screen,
  key: string,
  prompt: string,
  resultText: string,
): Promise<void> {
  screen.press(key);
  await screen.waitForText(`${prompt} y/n`);
  screen.press("y");
  await screen.waitForText(resultText);
}

test("u undoes a deletion without touching neighbors or later writes", async (t) => {
  for (const key of ["a/1", "a/2", "a/3", "b", "c"]) await ctl("put", `/u/${key}`, "old");
  const screen = ui.open(t, ["--prefix", "/u/"]);
  await screen.waitForText(/> ▸ a\/ +3/);
  await confirm(screen, KEYS.ctrlD, "delete the 3 keys in /u/a/?", "u restores them");
  await screen.waitForText(/> +b/);
  await confirm(screen, KEYS.ctrlD, "delete /u/b?", "u restores it");
  await screen.waitForText(/> +c/);
  // The deletion stays on the undo stack after opening the help page or declining the prompt.
  screen.press("?", "?", "u");
  await screen.waitForText("restore /u/b? y/n");
  screen.press("n");
  await screen.waitForText("? help");
  await confirm(screen, "u", "undo the deletion: restore /u/b?", "restored /u/b");
  await ctl("put", "/u/a/2", "theirs");
  await ctl("put", "/u/a/4", "theirs");
  await confirm(screen, "u", "2 keys in /u/a/, skipping 1 (rewritten since)?", "restored 2 keys");
  const expected = "/u/a/1=old\n/u/a/2=theirs\n/u/a/3=old\n/u/a/4=theirs\n/u/b=old\n/u/c=old\n";
  assert.equal(await readPrefix("/u/"), expected);

  screen.press("G");
  await screen.waitForText(/> +c/);
  await confirm(screen, KEYS.ctrlD, "delete /u/c?", "u restores it");
  screen.press("u");
  await screen.waitForText("restore /u/c? y/n");
  await ctl("put", "/u/c", "theirs");
  screen.press("y");
  await screen.waitForText("a concurrent write interfered");
  screen.press("u");
  await screen.waitForText("nothing to restore (rewritten since): /u/c");
  assert.equal(await readPrefix("/u/c"), "/u/c=theirs\n");
});

test("n creates a key in the current directory, and never overwrites one", async (t) => {
  const screen = ui.open(t, ["/n/"]);
  await screen.waitForText("no keys");
  screen.press("n");
  await screen.waitForText("new key: /n/_");
  screen.press("db/host\rquite 日本\r");
  await screen.waitForText("/n/db/host created", /> +host/);
  screen.press("n");
  await screen.waitForText("new key: /n/db/_");
  screen.press("host\rother\r");
  await screen.waitForText("not created: /n/db/host already exists");
  screen.press("n\u0015/outside\rv\r");
  await screen.waitForText("not created: this view is limited to keys under /n/");
  screen.press(`nlong\r${"x".repeat(100)}end`);
  await screen.waitForText(/^…x+end_$/m);
  screen.press(KEYS.ctrlC);
  await screen.waitForText("? help");
  assert.equal(
    (await readPrefix("/n/")) + (await readPrefix("/outside")),
    "/n/db/host=quite 日本\n",
  );
});

test("with --read-only, n does not prompt", async (t) => {
  const screen = ui.open(t, ["--read-only", "/n/"]);
  await screen.waitForText("read-only");
  screen.press("n");
  await screen.waitForText("cannot modify anything with --read-only");
});
