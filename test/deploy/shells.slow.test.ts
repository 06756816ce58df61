/** Runs the scripts that users' hosts give to `/bin/sh` under each common shell, and under BusyBox with its own utilities. */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { WATCHDOG_SCRIPT } from "../../packages/ctl/src/io/watchdog.ts";
import { installLaunchers } from "../diff/signals/started-process.ts";
import { makeTempDir, trackChild } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";

const locate = (name: string): string =>
  spawnSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).stdout.trim();

/** Returns an environment whose `sh` is this shell. */
function installShell(name: string): NodeJS.ProcessEnv {
  const dir = makeTempDir("shell");
  if (name === "busybox") execFileSync(locate(name), ["--install", "-s", dir]);
  else fs.symlinkSync(locate(name), join(dir, "sh"));
  return { PATH: `${dir}:${process.env["PATH"]}` };
}

for (const name of ["dash", "bash", "busybox"]) {
  describe(name, { skip: locate(name) === "" && `${name} is missing` }, () => {
    const sh = async (...args: string[]): Promise<string> => {
      const { code, stdout, stderr } = await runCommand("sh", args, { env: installShell(name) });
      assert.deepEqual({ code, stderr }, { code: 0, stderr: "" });
      return stdout;
    };

    for (const mode of ["tree", "group"]) {
      test(`the watchdog kills a ${mode} that outlasts one SIGTERM`, {
        timeout: 60_000,
      }, async () => {
        const script = "trap 'echo TERM' TERM; echo started; while :; do read -r line; done";
        const program = spawn("sh", ["-c", script], { detached: true });
        trackChild(program);
        await once(program.stdout, "data");
        let output = "";
        program.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()));
        const closed = once(program, "close");
        const options = { env: installShell(name), input: `-${program.pid}\n` };
        await runCommand("sh", ["-c", WATCHDOG_SCRIPT, "guard", "1", mode], options);
        assert.deepEqual([await closed, output], [[null, "SIGKILL"], "TERM\n"]);
      });
    }

    test("the launcher and a drop-in script start kvorumctl", async () => {
      const dir = makeTempDir("drop-in");
      await sh(join(installLaunchers(), "kvorumctl"), "drop-in", "install", "--", dir);
      assert.match(await sh(join(dir, "etcdctl"), "version"), /^etcdctl version/);
    });

    test("the maintainer scripts keep only the copies that are in use", async (t) => {
      const home = makeTempDir("hooks");
      const hooks = fs
        .readFileSync(join(import.meta.dirname, "../../deploy/packages/hooks.sh"), "utf8")
        .replace(/^home=.*/m, `home=${home}`)
        .replace(/^config=.*/m, `config=${home}/etc/kvorum.conf.yml`)
        .replace("/run/systemd/system", `${home}/absent`);
      fs.mkdirSync(join(home, "lib/bin"), { recursive: true });
      fs.writeFileSync(join(home, "kvorum.conf.yml"), "");
      fs.copyFileSync(locate("bash"), join(home, "lib/bin/node"));
      const install = (): Promise<string> => sh("-c", `${hooks}\nafter_install 2>/dev/null`);
      await install();
      const used = fs.realpathSync(join(home, "lib-current"));
      const member = spawn(join(used, "bin/node"), ["-c", "read -r line"]);
      t.after(() => member.kill());
      await install();
      await sh("-c", `${hooks}\nbefore_remove remove`);
      const copies = fs.readdirSync(home).filter((each) => each.startsWith("lib."));
      assert.deepEqual(
        copies.map((each) => fs.realpathSync(join(home, each))),
        [used],
      );
    });
  });
}
