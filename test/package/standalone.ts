/** Checks the archives and system packages as a user gets them. `pnpm release` runs these checks too. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { listFiles } from "../../scripts/archive/files.ts";
import { runTool } from "../../scripts/archive/run-tool.ts";
import { readArchitecture } from "../../scripts/archive/runtime.ts";
import { installedPath, type PackageFormat } from "../../scripts/archive/system-package.ts";
import type { Tree } from "../../scripts/archive/tree.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { freePorts } from "../harness/free-ports.ts";
import { runCommand, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { checkDropIn, checkInstalled, checkUi } from "./installed.ts";

const ARCHIVE_BYTES_MAX = 66_000_000;
const NATIVE_MODULES = ["bcrypt", "classic-level", "crc32", "koffi", "rocksdb-js"];

/** Unpacks an archive where its path needs quoting, and resolves to its directory. */
export async function unpack(archive: string): Promise<string> {
  const parent = join(makeTempDir("unpacked"), "it's a #1 100%");
  mkdirSync(parent);
  await runTool("tar", ["-xzf", archive, "-C", parent]);
  const [name = "", ...others] = readdirSync(parent);
  assert.deepEqual(others, []);
  return join(parent, name);
}

/** Runs a member that gets no variables and no Node.js, and uses its native modules and a worker thread. */
async function checkEngine(bin: string, engine: string): Promise<void> {
  const options = { cwd: makeTempDir("member"), env: { PATH: "/nonexistent" } };
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = [
    `--storage-engine=${engine}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
  ];
  const member = startCommand(join(bin, "kvorum"), flags, { ...options, env: {} });
  const exited = once(member, "exit");
  let log = "";
  member.stderr?.on("data", (chunk: Buffer) => (log += chunk.toString()));
  const ctl = async (...args: string[]): Promise<string> => {
    const all = [`--endpoints=${client}`, "--command-timeout=60s", ...args];
    const { code, stdout, stderr } = await runCommand(join(bin, "kvorumctl"), all, options);
    assert.equal(code, 0, `${args.join(" ")}: ${stdout}${stderr}\n${log}`);
    return stdout;
  };
  try {
    await waitFor(() => ctl("put", "greeting", "hello"), `a member on ${engine}`);
    const program = readlinkSync(`/proc/${member.pid}/exe`);
    assert.match(program, /\/lib\/bin\/node$/, "the launcher must not stay as a parent");
    await ctl("user", "add", "alice:secret");
    await ctl("snapshot", "save", "saved.db");
    await ctl("snapshot", "status", "saved.db");
    assert.match(await ctl("status"), new RegExp(` ${engine}$`, "m"));
  } finally {
    member.kill();
    await exited;
  }
}

/** Runs the archive if it is for this host's architecture, and resolves to whether it did. */
export async function checkArchive(archive: string, { arch }: Tree): Promise<boolean> {
  const bytes = readFileSync(archive).length;
  assert.ok(bytes < ARCHIVE_BYTES_MAX, `${archive} has ${bytes} bytes`);
  const directory = await unpack(archive);
  const binaries = listFiles(directory).filter((file) => /[./]node$/.test(file));
  for (const file of binaries) assert.equal(readArchitecture(join(directory, file)), arch, file);
  for (const name of NATIVE_MODULES) {
    assert.equal(binaries.filter((file) => file.includes(name)).length, 1, `binaries of ${name}`);
  }
  if (arch !== process.arch) return false;

  // Some modules are optional, so a member would start without them.
  const load = `for (const name of process.argv.slice(1)) module.constructor.createRequire(process.execPath)(name)`;
  await runTool(join(directory, "lib/bin/node"), ["-e", load, "koffi"]);
  const links = makeTempDir("links");
  for (const name of ["kvorum", "kvorumctl"]) {
    symlinkSync(join(directory, "bin", name), join(links, name));
  }
  await checkEngine(links, "leveldb");
  await checkEngine(join(directory, "bin"), "rocksdb");
  await checkInstalled(links, makeTempDir("installed"));
  await checkDropIn(links, "/nonexistent");
  await checkUi(links);
  return true;
}

/** nfpm stores absolute paths in an .rpm, which cpio would otherwise write to the host. */
const UNPACK = {
  deb: 'dpkg-deb --extract "$1" "$2"',
  rpm: 'rpm2cpio "$1" | (cd "$2" && cpio --extract --no-absolute-filenames --make-directories --quiet)',
};

/** The package must have the tree's files, and no path of etcd's packages or of data. Installs nothing. */
export async function checkPackage(file: string, format: PackageFormat, tree: Tree): Promise<void> {
  const root = makeTempDir("package");
  await runTool("sh", ["-ec", UNPACK[format], "unpack", file, root]);
  const files = listFiles(tree.directory);
  const paths = files.map((each) => installedPath(each, format).slice(1));
  assert.deepEqual(listFiles(root), paths.toSorted());
  assert.deepEqual(readdirSync(root), ["usr"]);
  assert.deepEqual(readdirSync(join(root, "usr/bin")), ["kvorum", "kvorumctl"]);
  for (const [index, each] of files.entries()) {
    const contents = readFileSync(join(root, paths[index]!));
    if (each.endsWith(".service")) {
      assert.match(contents.toString(), /^ExecStart=\/usr\/bin\/kvorum(ctl)? /m);
    } else assert.ok(contents.equals(readFileSync(join(tree.directory, each))), each);
  }
  if (tree.arch !== process.arch) return;
  const version = await runTool(join(root, "usr/bin/kvorum"), ["--version"]);
  assert.ok(version.includes(`Kvorum Version: ${tree.version}\n`), version);
}
