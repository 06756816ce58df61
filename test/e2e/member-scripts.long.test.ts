/** Changes the members of a secure cluster as a script would. Each test continues with the previous one's cluster. */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { generateSampleFile } from "../../packages/server/src/config/sample-file.ts";
import { longTest } from "../../packages/server/src/testing/long-test.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { freePorts } from "../harness/free-ports.ts";
import { InitHost } from "../harness/init-host.ts";
import type { Member } from "../harness/member.ts";
import type { RunResult } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { joinError, memberFromCommand } from "./invitation-helpers.ts";

interface Outcome {
  readonly changed: boolean;
  readonly done?: boolean;
  readonly command?: string;
  readonly token?: string;
  readonly rotateCa?: { readonly command?: string };
}

const members = new Map<string, Member>();
const endpoints = new Map<string, string>();
let admin: InitHost;

function run(...args: string[]): Promise<RunResult> {
  const flags = ["--context=kvorum", `--endpoints=${[...endpoints.values()].join(",")}`];
  return admin.run("kvorumctl", [...flags, ...args]);
}

async function ctl(...args: string[]): Promise<Outcome & { readonly stderr: string }> {
  const { code, stdout, stderr } = await run(...args, "-w", "json");
  assert.equal(code, 0, `${args.join(" ")}: ${stdout}${stderr}`);
  return { ...(JSON.parse(stdout) as Outcome), stderr };
}

async function freeUrl(): Promise<string> {
  return `https://127.0.0.1:${(await freePorts(1)).join()}`;
}

/** Starts a member with the shipped configuration file and only the token. `settings` are added to the file. */
async function start(name: string, token = "", settings = ""): Promise<void> {
  const dir = makeTempDir(name);
  const clientUrl = await freeUrl();
  const sample = generateSampleFile().replace("/var/lib/kvorum/data", join(dir, "data"));
  mkdirSync(join(dir, "etc"));
  const path = join(dir, "etc/kvorum.conf.yml");
  writeFileSync(path, `${sample}listen-client-urls: ${clientUrl}\n${settings}`);
  const member = memberFromCommand(`kvorum --config-file ${path} --join ${token}`, dir);
  members.set(name, member);
  await member.start();
  await ctl("member", "wait", name, "--timeout=25s");
  if (settings === "") endpoints.set(name, clientUrl);
}

async function invite(name: string, settings = ""): Promise<void> {
  await start(name, (await ctl("member", "invite", `--name=${name}`)).token, settings);
}

async function kill(name: string): Promise<void> {
  const member = members.get(name);
  if (member?.running === true) await member.kill();
  endpoints.delete(name);
}

/** The cluster rejects removals for a few seconds after a member has connected. */
async function remove(name: string): Promise<RunResult> {
  let stderr = "";
  const attempt = async (): Promise<RunResult> => {
    const result = await run("member", "remove", name, "--if-exists", "-w", "json");
    stderr += result.stderr;
    assert.equal(result.code, 0, result.stderr);
    return { ...result, stderr };
  };
  const result = await waitFor(attempt, `the removal of ${name}`, { intervalMs: 1000 });
  await kill(name);
  return result;
}

before(async () => {
  admin = await InitHost.create();
  assert.equal((await admin.init()).code, 0);
  const first = memberFromCommand(`kvorum --config-file ${admin.configFile}`);
  members.set("m1", first);
  await first.start();
  endpoints.set("m1", `https://127.0.0.1:${admin.clientPort}`);
  await invite("m2");
  await invite("m3", `advertise-client-urls: ${await freeUrl()}\n`);
});
after(() => Promise.all([...members.keys()].map(kill)));

test("a healthy voter that this host cannot reach is not removed", async () => {
  const { changed, stderr } = await ctl("member", "replace", "m3", "--no-wait");
  assert.equal(changed, false);
  assert.match(stderr, /cannot reach m3, but the leader can/);
});

test("member wait and member remove --if-exists report a missing member", async () => {
  const { code, stderr } = await run("member", "wait", "m9", "--timeout=3s");
  assert.equal(code, 1);
  assert.match(stderr, /^Error: m9 is not ready after 3s/m);
  for (const member of ["m9", "abc123"]) {
    assert.equal((await ctl("member", "remove", member, "--if-exists")).changed, false);
  }
  const unreachable = [`--endpoints=${await freeUrl()}`, "--command-timeout=1s"];
  const args = [...unreachable, "member", "remove", "m9", "--if-exists"];
  assert.notEqual((await admin.run("kvorumctl", args)).code, 0);
});

test("a failed member is replaced in steps, and a rerun revokes the earlier join line", async () => {
  await kill("m3");
  const args = ["member", "replace", "m3", "--no-wait"];
  const first = await ctl(...args);
  assert.deepEqual([first.changed, first.done, first.rotateCa], [true, false, undefined]);
  assert.doesNotMatch(first.stderr, /kvorum1_/);
  const second = await ctl(...args);
  assert.match(await joinError(first.command ?? ""), /revoked/);
  await start("m3", second.token);
  const last = await ctl(...args);
  assert.deepEqual([last.changed, last.done, last.token], [false, true, undefined]);
});

test("the replacement of the only signer becomes a signer", async () => {
  const args = ["member", "replace", "m1", "--name=m4", `--peer-urls=${await freeUrl()}`];
  await start("m4", (await ctl(...args, "--no-wait")).token);
  const { changed, done, rotateCa, stderr } = await ctl(...args, "--no-wait");
  await kill("m1");
  assert.deepEqual([changed, done], [true, true]);
  assert.match(rotateCa?.command ?? "", /kvorumctl cert rotate-ca --context kvorum /);
  assert.match(stderr, /m4 now holds the CA key[^]*rotate the certificate authority \(CA\)/);
  assert.equal((await ctl("cert", "add-signer", "m4")).changed, false);
  assert.equal((await ctl(...args)).changed, false);
});

longTest("after the only signer has failed, the advised commands work", async () => {
  await kill("m4");
  const { code, stderr } = await run("member", "replace", "m4", "--name=m5");
  assert.equal(code, 1);
  const commands = [...stderr.matchAll(/kvorumctl ([^,\n]+)/g)].map(([, words = ""]) => words);
  assert.match(
    commands.join("; "),
    /^member remove \w+ .*; cert rotate-ca .*; member invite --name m5 /,
  );
  let token: string | undefined;
  for (const command of commands) ({ token } = await ctl(...command.split(" ")));
  await start("m5", token);
});

longTest(
  "removing the only signer passes on the key, so that invitations keep working",
  async () => {
    await ctl("cert", "rotate-ca", "--finish");
    type CertStatus = { members: { name: string; signer: boolean | null }[] };
    const status = JSON.parse((await run("cert", "status", "-o", "json")).stdout) as CertStatus;
    const { stdout, stderr } = await remove(status.members.find(({ signer }) => signer)!.name);
    assert.match(stderr, /was the only signer, so m\d now holds the CA key/);
    assert.match(stdout, /"changed":true,"rotateCa":/);
    await invite("m6");
  },
);
