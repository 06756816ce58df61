/** Tests `kvorumctl drop-in`, and the scripts that it creates. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { describe, test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand, type RunResult } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";

const NAMES = ["etcd", "etcdctl", "etcdutl"];
const env = { PATH: dirname(process.execPath) };

function dropIn(action: string, dir: string, PATH = ""): Promise<RunResult> {
  const [node = "", ...args] = launcher("kvorumctl");
  return runCommand(node, [...args, "drop-in", action, dir], { env: { PATH } });
}

describe("kvorumctl drop-in", { skip: process.platform === "win32" }, () => {
  test("installs the three programs, of which a copy also runs, and removes them", async () => {
    const dir = makeTempDir("names");
    assert.equal((await dropIn("install", dir)).code, 0);
    assert.equal((await dropIn("install", dir)).code, 0, "a second run");
    assert.deepEqual(fs.readdirSync(dir), NAMES);
    const copy = join(makeTempDir("copy"), "etcd");
    fs.copyFileSync(join(dir, "etcd"), copy);
    assert.match((await runCommand(copy, ["--version"], { env })).stdout, /^etcd Version: 3\./);
    for (const name of ["etcdctl", "etcdutl"]) {
      const { stdout } = await runCommand(join(dir, name), ["version"], { env });
      assert.match(stdout, new RegExp(`^${name} version: 3\\.`));
    }
    assert.equal((await dropIn("remove", dir)).code, 0);
    assert.deepEqual(fs.readdirSync(dir), []);
  });

  test("neither overwrites nor removes another program or a link", async () => {
    const dir = makeTempDir("names");
    fs.writeFileSync(join(dir, "etcdctl"), "real");
    fs.symlinkSync("missing", join(dir, "etcdutl"));
    const { code, stderr } = await dropIn("install", dir);
    assert.equal(code, 1);
    assert.match(stderr, /^Error: refusing to overwrite \S+\/etcdctl, \S+\/etcdutl, .*\n$/);
    await dropIn("remove", dir);
    assert.deepEqual(fs.readdirSync(dir), ["etcdctl", "etcdutl"]);
    assert.equal(fs.readFileSync(join(dir, "etcdctl"), "utf8"), "real");
  });

  test("warns of another etcd on the PATH", async () => {
    const [dir, other] = [makeTempDir("names"), makeTempDir("other")];
    fs.writeFileSync(join(other, "etcd"), "real");
    assert.match((await dropIn("install", dir, `${dir}:${other}`)).stderr, /etcd is now shadowed/);
    assert.match((await dropIn("install", dir, `${other}:${dir}`)).stderr, /etcd takes precedence/);
  });
});
