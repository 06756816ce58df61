/** Builds the archives and the system packages, and runs them without installing them. */
import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { listFiles } from "../../scripts/archive/files.ts";
import { ARCHITECTURES, readRuntime } from "../../scripts/archive/runtime.ts";
import { packSystemPackage } from "../../scripts/archive/system-package.ts";
import { buildTree, packArchive, SBOM_FILE } from "../../scripts/archive/tree.ts";
import { findCgroupRoot, runOn, withHosts } from "../deploy/systemd-hosts.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { serverCommand } from "../harness/server-kind.ts";
import {
  buildArchive,
  buildPackage,
  fetchRuntime,
  getTree,
  HOST_ARCH,
  packageSkipReason,
} from "./artifacts.ts";
import { checkArchive, checkPackage } from "./standalone.ts";
import { systemdSkipReason } from "./systemd.ts";

const options = { timeout: 600_000 };

const hostSkip = (await systemdSkipReason()) ?? (findCgroupRoot() ? false : "needs cgroup2");

/** Leaves a simulated host with etcd as a service, the archive on a read-only mount, and no other Node.js. */
const prepareHost = (archive: string, etcd: string): string => `
rm -f /usr/local/bin/node /usr/local/bin/kvorum* /usr/local/bin/etcd
if [ -e /usr/bin/node ]; then mount --bind /dev/null /usr/bin/node; fi
mkdir /usr/local/archive && tar -xzf ${archive} -C /usr/local/archive --strip-components=1
mount --bind -o ro /usr/local/archive /usr/local/archive
cp ${etcd} /usr/local/bin/etcd
useradd --system etcd && install -d -o etcd -m 700 /var/lib/etcd
cat >/etc/systemd/system/etcd.service <<END
[Unit]
DefaultDependencies=no
[Service]
Type=notify
User=etcd
ExecStart=/usr/local/bin/etcd --data-dir /var/lib/etcd
END
systemctl daemon-reload && systemctl start etcd`;

async function buildAgain() {
  const runtime = readRuntime(await fetchRuntime(HOST_ARCH));
  const umask = process.umask(0o077);
  // The depth of the directory changes the relative paths to the sources.
  const parent = join(makeTempDir("again"), "deeper");
  mkdirSync(parent);
  return buildTree(runtime, parent).finally(() => process.umask(umask));
}

describe("the files of a release", { skip: process.platform !== "linux" && "needs Linux" }, () => {
  let again: ReturnType<typeof buildAgain> | undefined;

  for (const arch of ARCHITECTURES) {
    test(`the ${arch} archive is complete, and the same in another build`, options, async () => {
      const archive = await buildArchive(arch);
      if (!(await checkArchive(archive, await getTree(arch)))) return;
      const second = await packArchive(await (again ??= buildAgain()), makeTempDir("archive"));
      assert.ok(readFileSync(archive).equals(readFileSync(second)));
    });
  }

  for (const format of ["deb", "rpm"] as const) {
    const skip = packageSkipReason(format);
    test(`the .${format} has the same files, in every build`, { ...options, skip }, async () => {
      const file = await buildPackage(format);
      await checkPackage(file, format, await getTree());
      const tree = await (again ??= buildAgain());
      const second = await packSystemPackage(tree, format, makeTempDir("package"));
      assert.ok(readFileSync(file).equals(readFileSync(second)));
    });
  }

  test("the SBOM and the notices name the same shipped packages", options, async () => {
    const { directory } = await getTree();
    const read = (file: string): string => readFileSync(join(directory, file), "utf8");
    const { components } = JSON.parse(read(SBOM_FILE)) as {
      components: { name: string; version?: string; purl: string }[];
    };
    const notices = read("THIRD-PARTY-NOTICES.txt");
    for (const { name, version } of components.filter(({ purl }) => purl.startsWith("pkg:npm"))) {
      assert.ok(notices.includes(`\n${name} ${version} (`), name);
    }
    for (const { name, version, purl } of components) {
      if (purl.startsWith("pkg:npm") || name === "node") continue;
      assert.ok(notices.includes(`contains ${[name, version].join(" ").trim()} (`), name);
    }
    for (const author of ["Julian R Seward", "Yann Collet", "Mark Adler", "Niels Provos"]) {
      assert.ok(notices.includes(author), author);
    }
    const installed = listFiles(directory).flatMap(
      (file) => /^lib\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1] ?? [],
    );
    const names = new Set(components.map(({ name }) => name));
    for (const name of [...installed, "node", "leveldb", "rocksdb", "zstd", "@grpc/grpc-js"]) {
      assert.ok(names.has(name), name);
    }
    assert.ok(!names.has("typescript"));
    assert.match(notices, /^Node\.js is licensed for use as follows/m);
  });

  test("a read-only archive takes over an etcd service", {
    ...options,
    skip: hostSkip,
  }, async () => {
    const [archive, [etcd]] = [await buildArchive(), await serverCommand("etcd")];
    await withHosts(1, async ([host]) => {
      const run = (command: string): Promise<string> => runOn(host!, command);
      const ctl = "env -i PATH=/usr/bin:/bin /usr/local/archive/bin/kvorumctl";
      await run(`${prepareHost(archive, etcd!)}\n${ctl} put greeting hello`);
      await assert.rejects(
        run(`${ctl} migrate switch`),
        /link in \/usr\/local\/bin.*nothing was changed/,
      );
      await run(`ln -s /usr/local/archive/bin/* /usr/local/bin && ${ctl} migrate switch`);
      const program = await run("readlink /proc/$(systemctl show -P MainPID etcd)/exe");
      assert.equal(program, "/usr/local/archive/lib/bin/node\n");
      assert.equal(await run("env -i /usr/local/bin/kvorumctl get greeting"), "greeting\nhello\n");
    });
  });

  test("a copied launcher says what is wrong", options, async () => {
    const copy = join(makeTempDir("copy"), "kvorum");
    copyFileSync(join((await getTree()).directory, "bin/kvorum"), copy);
    const { code, stderr } = await runCommand(copy, ["--version"]);
    assert.equal(code, 1);
    assert.match(stderr, /^[^\n]* link to its programs instead of copying them\n$/);
  });
});
