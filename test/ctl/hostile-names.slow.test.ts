/** Runs every command that prints names against a cluster whose names contain terminal escapes and forged lines. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Readable } from "node:stream";
import { after, test } from "node:test";
import { parse } from "yaml";
import type { Io } from "../../packages/ctl/src/io/io.ts";
import { colored, unstyled } from "../../packages/ctl/src/io/style.ts";
import { displayWidth } from "../../packages/ctl/src/printers/display-width.ts";
import { run } from "../../packages/ctl/src/run.ts";
import { connect, startCluster } from "../client/connect.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { openCtl } from "../harness/ctl.ts";
import { launcher } from "../harness/server-kind.ts";
import { Screen } from "./screen.ts";

/** Uses the blink attribute (5), which kvorumctl's styles never emit. */
const NAME = "evil\u001b[5m\u001b]0;t\u0007\r\nforged\u009b\u007f\u202e\u200f\t✅👨\u200d👩x";
const KEY = `/k/${NAME}`;
const STYLE_ESCAPES = /\p{Cc}\[(?:1|2|22|31|32|39)m/gu;
const UNSAFE = /[^\P{Cc}\n\t]|\p{Bidi_Control}|^forged/mu;

const cluster = await startCluster({ after }, { size: 1 });
const member = cluster.member(0);
await member.stop();
Object.assign(member.flags, { name: NAME, "initial-cluster": `${NAME}=${member.peerUrl}` });
await member.start();
const env = { KVORUMCTL_CONTEXTS: join(makeTempDir("hostile-names"), "contexts.json") };
const endpointArgs = [`--endpoints=${cluster.endpoints}`];

/** Returns a command's stdout and stderr, as written to a terminal or a pipe. */
async function captureOutput(args: readonly string[], isTerminal = false): Promise<string> {
  const chunks: Buffer[] = [];
  const write = (data: string | Uint8Array): void => void chunks.push(Buffer.from(data));
  const io: Io = {
    args: [...endpointArgs, ...args],
    env,
    stdin: Readable.from([]),
    stdinIsTerminal: false,
    stdoutIsTerminal: isTerminal,
    stderrIsTTY: isTerminal,
    columns: isTerminal ? 400 : undefined,
    out: write,
    err: write,
    flush: () => Promise.resolve(),
    loadStyle: () => Promise.resolve(isTerminal ? colored : unstyled),
  };
  await run(io);
  return Buffer.concat(chunks).toString();
}

const LEASE = "5f";
await connect({ after }, cluster).lease.grant({ TTL: 600, ID: 0x5fn });
for (const args of [
  ["user", "add", "root:r"],
  ["role", "add", "root"],
  ["user", "grant-role", "root", "root"],
  ["user", "add", `${NAME}:p`],
  ["role", "add", NAME],
  ["role", "grant-permission", NAME, "read", "--prefix", KEY],
  ["user", "grant-role", NAME, NAME],
  ["user", "grant-role", NAME, "root"],
  ["put", KEY, "v", `--lease=${LEASE}`],
  ["put", "/value", NAME],
]) {
  assert.doesNotMatch(await captureOutput(args), /Error/);
}

const ETCDCTL_COMMANDS: readonly (readonly string[])[] = [
  ["member", "list"],
  ["user", "list"],
  ["user", "get", NAME],
  ["user", "get", NAME, "--detail"],
  ["role", "list"],
  ["role", "get", NAME],
  ["get", "--prefix", "/k/"],
  ["lease", "timetolive", LEASE, "--keys"],
];
const EXTENSION_COMMANDS: readonly (readonly string[])[] = [
  ["status"],
  ["doctor"],
  ["history", "/authored"],
  ["history", "--prefix", "/", "--diff"],
  ["ls", "--long", "/k/"],
  ["tree"],
  ["du", "--top", "5"],
  ["diff", "/", "--from", "1"],
  ["undo", "--prefix", "/k/", "--to", "1", "--dry-run"],
  ["del", "--prefix", "/k/", "--dry-run"],
  ["group", "members", "/k"],
  ["member", "replace", "nobody"],
  ["member", "replace", NAME, "--peer-urls=http://127.0.0.1:1", "--dry-run"],
  ["import", `/missing/${NAME}`],
];

function assertEscaped(text: string, args: readonly string[]): void {
  const title = `${JSON.stringify(args)}: ${JSON.stringify(text)}`;
  const visible = text.replace(STYLE_ESCAPES, "");
  assert.doesNotMatch(visible, UNSAFE, title);
  for (const table of visible.match(/┌[^┘]*┘/g) ?? []) {
    assert.equal(new Set(table.split("\n").map(displayWidth)).size, 1, `not aligned: ${title}`);
  }
}

test("in a pipe, etcdctl-compatible commands print the same bytes as etcdctl", async (t) => {
  assert.equal(await captureOutput(["user", "list"]), `${NAME}\nroot\n`);
  const opened = await openCtl("etcdctl", cluster.endpoints);
  if (opened.skip !== false) return t.skip(opened.skip);
  for (const args of [...ETCDCTL_COMMANDS.slice(0, -1), ["member", "list", "-w", "table"]]) {
    // etcdctl infers the tab width from the project in its working directory.
    const theirs = await opened.ctl.run(args, { cwd: "/" });
    assert.equal(await captureOutput(args), theirs.stdout);
  }
});

test("values are printed exactly, and JSON and YAML are lossless", async () => {
  for (const isTerminal of [false, true]) {
    const print = (...args: string[]): Promise<string> => captureOutput(args, isTerminal);
    assert.equal(await print("get", "/value"), `/value\n${NAME}\n`);
    assert.equal(await print("get", "/value", "-o", "raw"), NAME);
    assert.equal(await print("get", "/value", "-o", "template={{.value}}"), `${NAME}\n`);
    const users = { users: [{ name: NAME }, { name: "root" }] };
    assert.deepEqual(JSON.parse(await print("user", "list", "-o", "json")), users);
    assert.deepEqual(parse(await print("user", "list", "-o", "yaml")), users);
    const { roles } = JSON.parse(await print("role", "list", "-w", "json")) as { roles: string[] };
    assert.equal(roles[0], NAME);
    const [, line = ""] = (await print("export", "/value")).split("\n");
    assert.deepEqual(JSON.parse(line), { key: "/value", value: NAME });
  }
});

test("every command escapes names on a terminal and in kvorumctl-only formats", async () => {
  // Authors are recorded only while auth is enabled. Enable it briefly, because authenticating is slow.
  await captureOutput(["auth", "enable"]);
  await captureOutput([`--user=${NAME}:p`, "put", "/authored", "v"]);
  await captureOutput(["--user=root:r", "auth", "disable"]);
  const check = async (args: readonly string[], isTerminal: boolean): Promise<string> => {
    const text = await captureOutput(args, isTerminal);
    assertEscaped(text, args);
    return text;
  };
  for (const args of [...ETCDCTL_COMMANDS, ...EXTENSION_COMMANDS]) {
    const text = await check(args, true);
    if (args[0] !== "doctor") assert.match(text, /evil/, `${args[0]} prints no name: ${text}`);
    for (const format of ["json", "table", "fields"]) await check([...args, "-w", format], true);
    for (const format of ["json", "yaml", "table", "template={{.name}}", "template={{.key}}"]) {
      await check([...args, "-o", format], false);
    }
  }
  for (const args of EXTENSION_COMMANDS) await check(args, false);
  await check(["member", "remove", "nobody"], true);
  await check(["role", "revoke-permission", NAME, "--prefix", KEY], true);
  assert.match(await captureOutput(["status"], true), STYLE_ESCAPES);
});

test("every screen escapes names", async (t) => {
  const open = (...args: string[]): Screen => {
    const screen = new Screen([...launcher("kvorumctl"), ...endpointArgs, ...args], {
      columns: 200,
    });
    t.after(() => screen.close());
    return screen;
  };
  const screens = [
    open("ui", "/authored"),
    open("status", "--watch"),
    open("watch", "--live", KEY),
  ];
  const [ui] = screens;
  await ui?.waitForText("version 1");
  for (const [key, page] of [
    ["h", "created"],
    ["2", "leader"],
    ["5", "root"],
  ] as const) {
    ui?.press(key);
    await ui?.waitForText(page, "evil");
  }
  for (const screen of screens) {
    await screen.waitForText(String.raw`evil\x1b[5m`);
    assert.doesNotMatch(
      screen.rawOutput,
      /\p{Cc}\[5m|\p{Cc}\]0;|\nforged|\u009b|\p{Bidi_Control}/u,
    );
  }
});
