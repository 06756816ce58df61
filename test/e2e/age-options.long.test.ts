/** Gives every option that takes age recipients, identities or files the keys and files of the age program. */
import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { gzipSync } from "node:zlib";
import {
  AGE_CASES,
  AGE_SKIP as skip,
  type AgeKeyFiles,
  createKeyFiles,
} from "../../packages/server/src/base/age/testing/age-cases.ts";
import { createAgeKey } from "../../packages/server/src/base/age/testing/age-key.ts";
import { freePorts } from "../harness/free-ports.ts";
import { InitHost } from "../harness/init-host.ts";
import { minimalEnv, runCommand, type RunResult, startCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";

const LONG_TIMEOUT = { timeoutMs: 60_000 };
const host = await InitHost.create();
const at = (name: string): string => join(host.dir, name);
const read = (name: string): Buffer => fs.readFileSync(at(name));
const [SNAPSHOT, CA] = [at("backup.age"), at("ca.age")];
const spare = await createAgeKey();
fs.writeFileSync(at("spare.key"), spare.identity);
const member = host.spawnMember("m1", [...host.initArgs, "--start"]);
after(() => member.stop());
await member.waitForLog("published local member");
await host.out("put", "greeting", "hello");
await host.out("snapshot", "save", "backup.db");

const newPath = (): string => join(fs.mkdtempSync(at("case-")), "new");
const succeeds = ({ code, stdout, stderr }: RunResult): void =>
  assert.equal(code, 0, stdout + stderr);
/** The matching file comes first, so that a flag that keeps only its last value fails. */
const identities = ({ identityFile }: AgeKeyFiles, flag = "identity"): string[] =>
  [identityFile, at("spare.key")].map((path) => `--${flag}=${path}`);

async function checkArchive(key: AgeKeyFiles, directory: string): Promise<void> {
  const verify = ["backup", "verify", `--from=${directory}`, ...identities(key)];
  await waitFor(
    async () => (await host.run("kvorumctl", verify)).code === 0,
    "a backup",
    LONG_TIMEOUT,
  );
  const name = fs
    .readdirSync(directory, { recursive: true, encoding: "utf8" })
    .find((path) => path.endsWith(".age"));
  assert.ok(key.decrypt(fs.readFileSync(join(directory, name!))).includes("hello"));
}

async function init(...flags: string[]): Promise<InitHost> {
  const restored = await InitHost.create();
  succeeds(await restored.init(...flags));
  const readKey = ({ dataDir }: InitHost) =>
    fs.readFileSync(join(dataDir, "joined/authority-key-file.pem"));
  assert.ok(readKey(restored).equals(readKey(host)));
  return restored;
}

/** Each rejects unless the option worked. The first writes the CA backup for the others. */
const OPTIONS: Readonly<Record<string, (key: AgeKeyFiles) => Promise<unknown>>> = {
  async "cert save-ca"(key) {
    for (const flags of [
      ["--recipients", key.recipients, "--recipients", spare.recipient],
      ["--armor", "-R", key.recipientsFile],
    ]) {
      await host.out("cert", "save-ca", CA, "--force", ...flags);
      assert.equal(read("ca.age").includes("BEGIN AGE"), flags.includes("--armor"));
      fs.writeFileSync(CA, key.encrypt(key.decrypt(read("ca.age"))));
    }
  },
  async "config set, backup verify and backup restore"(key) {
    const archive = newPath();
    await host.out(
      "config",
      "set",
      "backup-to",
      `file://${archive}`,
      "backup-recipients",
      key.recipients,
    );
    await checkArchive(key, archive);
    const restore = [
      "backup",
      "restore",
      `--from=${archive}`,
      `--output=${newPath()}`,
      "--identity=-",
    ];
    succeeds(await host.run("kvorumctl", restore, fs.readFileSync(key.identityFile)));
  },
  "snapshot status from stdin": (key) =>
    host
      .run("kvorumctl", ["snapshot", "status", "-", ...identities(key)], read("backup.age"))
      .then(succeeds),
  "snapshot restore": (key) =>
    host.out("snapshot", "restore", SNAPSHOT, `--data-dir=${newPath()}`, ...identities(key)),
  "snapshot restore --live": (key) =>
    host.out("snapshot", "restore", SNAPSHOT, "--live", "--dry-run", ...identities(key)),
  "get --snapshot": async (key) =>
    assert.match(
      await host.out("get", "greeting", `--snapshot=${SNAPSHOT}`, ...identities(key)),
      /hello/,
    ),
  "diff with the key on stdin": (key) =>
    host
      .run(
        "kvorumctl",
        ["diff", SNAPSHOT, SNAPSHOT, "--identity=-"],
        fs.readFileSync(key.identityFile),
      )
      .then(succeeds),
  async "hashkv with the variable"(key) {
    const [program, ...args] = [...launcher("kvorumctl"), "hashkv", SNAPSHOT];
    succeeds(
      await runCommand(program, args, {
        env: minimalEnv({ KVORUMCTL_IDENTITY: key.identityFile }),
      }),
    );
  },
  "cert restore-ca": (key) =>
    host.out("cert", "restore-ca", CA, `--data-dir=${host.dataDir}`, ...identities(key)),
  "init --restore": (key) => init(`--restore=${SNAPSHOT}`, `--ca-backup=${CA}`, ...identities(key)),
  async "--ca-key-file of init and of a member"(key) {
    const { dataDir } = await init(`--ca-key-file=${CA}`, ...identities(key));
    succeeds(
      await host.run("kvorum", [
        "--dry-run",
        `--data-dir=${dataDir}`,
        `--ca-key-file=${CA}`,
        ...identities(key, "ca-identity-file"),
      ]),
    );
  },
  async "--initial-restore-from and --backup-recipients"(key) {
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const archive = newPath();
    const flags = [
      "--auto-join",
      "--name=a",
      `--initial-cluster=a=${peer}`,
      `--listen-peer-urls=${peer}`,
      `--listen-client-urls=${client}`,
      `--data-dir=${newPath()}`,
      `--initial-restore-from=${SNAPSHOT}`,
      ...identities(key, "initial-restore-identity-file"),
      `--backup-to=file://${archive}`,
      `--backup-recipients=${key.recipients}`,
      `--backup-recipients=${spare.recipient}`,
    ];
    await host.withMember(flags, () => checkArchive(key, archive));
  },
};

for (const row of AGE_CASES) {
  test(row.name, { skip: skip || (row.skip ?? false) }, async (t) => {
    const key = createKeyFiles(host.dir, row);
    fs.writeFileSync(SNAPSHOT, key.encrypt(gzipSync(read("backup.db"))));
    for (const [name, use] of Object.entries(OPTIONS))
      await t.test(name, async () => void (await use(key)));
  });
}

test("a private key in the place of a recipient or a path is not printed", { skip }, async () => {
  const { identityFile } = createKeyFiles(host.dir, {
    name: "secret",
    keygen: "ssh-keygen -t ed25519",
  });
  const pem = fs.readFileSync(identityFile, "utf8");
  for (const [secret, part] of [
    [spare.identity, spare.identity.slice(20, 40)],
    [pem, pem.split("\n")[3]!],
  ] as const) {
    for (const [program, ...args] of [
      ["kvorumctl", "config", "set", "backup-recipients", secret],
      ["kvorumctl", "cert", "save-ca", "x.age", "--recipients", secret],
      ["kvorumctl", "cert", "save-ca", "x.age", "-R", secret],
      ["kvorumctl", "snapshot", "status", SNAPSHOT, "--identity", secret],
      ["kvorum", "--dry-run", `--backup-recipients=${secret}`],
      ["kvorum", "--backup-recipients", secret],
    ] as const) {
      const { code, stdout, stderr } = await host.run(program, args);
      assert.ok(code !== 0 && !(stdout + stderr).includes(part), stdout + stderr);
    }
  }
});

/** Answers each prompt, and returns what the terminal showed. */
async function runOnTerminal([program = "", ...args]: readonly string[]): Promise<string> {
  const child = startCommand(program, args, { pty: true, cwd: host.dir });
  let shown = "";
  child.stdout!.on("data", (chunk: Buffer) => {
    shown += chunk.toString();
    if (/passphrase[^\n]*: $/.test(shown)) child.stdin!.write(" open sesame\n");
  });
  assert.equal((await once(child, "close"))[0], 0, shown);
  return shown;
}

test("a passphrase is asked for on a terminal, and explained in a script", { skip }, async () => {
  const key = createKeyFiles(host.dir, { name: "locked", keygen: "age-keygen" });
  fs.writeFileSync(SNAPSHOT, key.encrypt(read("backup.db")));
  await runOnTerminal(["age", "-p", "-o", "locked.key", key.identityFile]);
  await runOnTerminal(["age", "-p", "-a", "-o", "locked.db", "backup.db"]);
  for (const input of [["locked.db"], [SNAPSHOT, "--identity=locked.key"]]) {
    const args = ["get", "greeting", "--snapshot", ...input];
    const shown = await runOnTerminal([...launcher("kvorumctl"), ...args]);
    assert.ok(shown.includes("hello") && !shown.includes("sesame"), shown);
    assert.match(
      (await host.run("kvorumctl", args)).stderr,
      /^Error: locked.* needs a passphrase: .*\n$/,
    );
  }
  // The error's remedy, which also serves for plugins.
  await host.out("cert", "save-ca", CA, "--force", "-R", key.recipientsFile);
  const restore = ["cert", "restore-ca", "-", `--data-dir=${host.dataDir}`];
  succeeds(await host.run("kvorumctl", restore, key.decrypt(read("ca.age"))));
});
