/** `kvorumctl ui` and its terminal: resizing, colors, input, signals and cleanup. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { KEYS } from "./screen.ts";
import { UiCluster } from "./ui-cluster.ts";

let ui: UiCluster;

before(async () => {
  ui = await UiCluster.start();
});
after(() => ui.dispose());

test("the UI adapts to a resize, and reports a terminal that is too small", async (t) => {
  await ui.ctl("put", "/size/key", "v");
  const screen = ui.open(t, ["/size/"]);
  await screen.waitForText("/size/key");
  screen.resize(100, 30);
  await screen.waitForText(/ {41}│ \/size\/key$/m);
  assert.match(screen.text.split("\n")[29] ?? "", /help/);
  screen.resize(40, 10);
  await screen.waitForText("The terminal is too small: 40×10, and ui\nneeds 60×12.");
  screen.resize(80, 24);
  await screen.waitForText("/size/key", "help");
});

test("SIGTERM terminates the UI and restores the terminal", async (t) => {
  const screen = ui.open(t, []);
  await screen.waitForText("[1 keys]");
  screen.signal("SIGTERM");
  assert.equal(await screen.exited, 128 + 15);
  screen.assertRestored();
});

test("with CI set, the UI draws each frame and preserves the scrollback", async (t) => {
  const screen = ui.open(t, [], { env: { CI: "true" } });
  await screen.waitForText("[1 keys]");
  screen.press("2");
  await screen.waitForText("[2 cluster]");
  screen.press("q");
  assert.equal(await screen.exited, 0);
  screen.assertRestored();
  assert.ok(!screen.rawOutput.includes("\u001b[3J"), "the scrollback was erased");
});

test("several keystrokes in one read are all handled, and unbound keys are ignored", async (t) => {
  const screen = ui.open(t);
  await screen.waitForText("[1 keys]");
  const [ctrlF1, menu, del, altX] = ["\u001b[1;5P", "\u001b[29~", "\u001b[3~", "\u001bx"];
  screen.press(`:old\u0015é日本😀x\u007f${ctrlF1}${menu}${del}${altX}${KEYS.up}!`);
  await screen.waitForText(/^:é日本😀! ?_$/m);
  screen.press(KEYS.escape);
  await screen.waitForText("? help");
});

test("the editor receives keyboard input, and the UI resumes afterward", async (t) => {
  await ui.ctl("put", "/editor/key", "old");
  const env = { EDITOR: "echo editing; head -n 1 >" };
  const screen = ui.open(t, ["/editor/"], { env });
  await screen.waitForText(/│ old$/m);
  screen.press("e");
  await screen.waitForText("editing");
  screen.press("typed\r");
  await screen.waitForText(/│ typed$/m);
  screen.press("q");
  assert.equal(await screen.exited, 0);
});

test("NO_COLOR disables all styling", async (t) => {
  await ui.ctl("put", "/plain/key", "v");
  const screen = ui.open(t, ["/plain/"], { env: { NO_COLOR: "1" } });
  await screen.waitForText(/> +key/, "/plain/key");
  assert.doesNotMatch(screen.rawOutput, /\p{Cc}\[[\d;]*m/u);
});

test("on a dumb terminal, ui fails with a one-line error", async (t) => {
  const screen = ui.open(t, [], { env: { TERM: "dumb" } });
  assert.equal(await screen.exited, 4);
  assert.match(screen.rawOutput, /^Error: ui requires cursor control, but TERM is dumb; /m);
});

test("after a crash, the terminal is restored and shows the error", async (t) => {
  const crash = 'process.on("SIGUSR2",()=>{throw%20Error("a%20fault")})';
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${crash.replaceAll('"', "'")}` };
  const screen = ui.open(t, [], { env });
  await screen.waitForText("[1 keys]");
  screen.signal("SIGUSR2");
  assert.equal(await screen.exited, 1);
  screen.assertRestored("[^]*Error: a fault[^]*");
});

test("Ctrl-Z without job control reopens the screen", async (t) => {
  const screen = ui.open(t);
  await screen.waitForText("[1 keys]");
  screen.press(KEYS.ctrlZ);
  await waitFor(() => screen.rawOutput.split("[?1049h").length === 3, "the screen to reopen");
  screen.press("2");
  await screen.waitForText("[2 cluster]");
});

test("without a terminal, ui fails with a one-line error", async () => {
  const [node = "", ...program] = launcher("kvorumctl");
  const result = await runCommand(node, [...program, "ui"]);
  assert.equal(result.code, 4);
  assert.match(result.stderr, /^Error: ui requires a terminal, but stdin is not one; .*\n$/);
});
