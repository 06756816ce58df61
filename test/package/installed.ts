/**
 * Tests the package as a user would: installed from a tarball or URL into an empty directory, with only Node and npm.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { VERSION } from "@kvorum/proto/version";
import { packClient } from "../../scripts/package/tarballs.ts";
import { Screen } from "../ctl/screen.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { runCommand, type RunResult } from "../harness/run-command.ts";
import { freePorts } from "../harness/free-ports.ts";

const root = join(import.meta.dirname, "../..");
const INSTALL_TIMEOUT_MS = 400_000;
/** As in docs/reference/platforms.md: npm 12 rejects Git URLs by default, and an install script builds the package. */
const NPM_FLAGS = ["--allow-git=all", "--ignore-scripts=false"];

/** The tools that git's scripts and pnpm's launchers call. */
const TOOLS = ["basename", "dirname", "sed", "uname"];

/** Returns a PATH with Node, npm, and the few system tools that they need. */
function minimalPath(): string {
  const dir = makeTempDir("path");
  for (const name of ["node", "npm", "npx", "sh", "env", "git", ...TOOLS]) {
    const real = execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim();
    symlinkSync(name === "node" ? process.execPath : real, join(dir, name));
  }
  return dir;
}

const PATH = minimalPath();

async function mustRun(
  program: string,
  args: readonly string[],
  options: { cwd: string; env?: NodeJS.ProcessEnv },
): Promise<RunResult> {
  // Official builds of Node.js ignore the system's CAs, which a registry mirror may need.
  const env = { PATH, NODE_EXTRA_CA_CERTS: process.env["NODE_EXTRA_CA_CERTS"], ...options.env };
  const result = await runCommand(program, args, {
    cwd: options.cwd,
    env,
    timeoutMs: INSTALL_TIMEOUT_MS,
  });
  const output = `${program} ${args.join(" ")}:\n${result.stdout}${result.stderr}`;
  assert.equal(result.code, 0, output);
  return result;
}

/** Builds the package tarball and returns its path. */
export async function packTarball(): Promise<string> {
  const dir = makeTempDir("tarball");
  const env = { PATH: process.env["PATH"] };
  const { stdout } = await mustRun("npm", ["pack", "--json", "--pack-destination", dir], {
    cwd: root,
    env,
  });
  const name = /"filename": "([^"]+)"/.exec(stdout)?.[1];
  assert.ok(name !== undefined, `npm pack reported no file:\n${stdout}`);
  return join(dir, name);
}

/** pnpm needs explicit permission to build a package from a URL. The tarball is already built. */
function allowBuild(source: string): string[] {
  return source.startsWith("git+") ? [`--allow-build=kvorum@${source}`] : [];
}

/** The native modules are prebuilt, so their install scripts need no approval. */
const PNPM_ADD = ["-y", "pnpm@12", "add", "--config.strict-dep-builds=false"];

export type Installer = (source: string, dir: string) => Promise<string>;

/** Each installer installs the package into the empty `dir`, and resolves to the directory of its binaries. */
export const INSTALLERS = {
  npm: async (source, dir) => {
    await mustRun("npm", ["install", ...NPM_FLAGS, source], { cwd: dir });
    return join(dir, "node_modules/.bin");
  },
  "npm -g": async (source, dir) => {
    // npm would otherwise look for its global config under the prefix.
    const { stdout } = await mustRun("npm", ["config", "get", "globalconfig"], { cwd: dir });
    const env = { npm_config_globalconfig: stdout.trim() };
    await mustRun("npm", ["install", "-g", ...NPM_FLAGS, "--prefix", dir, source], {
      cwd: dir,
      env,
    });
    return join(dir, "bin");
  },
  pnpm: async (source, dir) => {
    await mustRun("npx", [...PNPM_ADD, ...allowBuild(source), source], { cwd: dir });
    return join(dir, "node_modules/.bin");
  },
  "pnpm -g": async (source, dir) => {
    const env = { PNPM_HOME: dir, PATH: `${join(dir, "bin")}:${PATH}` };
    const add = [...PNPM_ADD, "-g", ...allowBuild(source), source];
    await mustRun("npx", add, { cwd: dir, env });
    return join(dir, "bin");
  },
} satisfies Record<string, Installer>;

/** Uses the embedded server, and the client from both the main package and the standalone client package. */
const LIBRARY = `
  import { startMember } from "kvorum";
  import { createClient, toText } from "kvorum/client";
  import { createClient as createAlone } from "@kvorum/client";
  const member = await startMember();
  for (const create of [createClient, createAlone]) {
    const client = create({ endpoints: [member.endpoint] });
    await client.kv.put({ key: "a", value: "b" });
    console.log(toText((await client.kv.get("a"))?.value));
    client.close();
  }
  await member.stop();
`;

/** `kvorum dev` also listens on the port after `--port`, which an outgoing connection could hold if it were ephemeral. */
async function freePortPair(): Promise<number> {
  for (;;) {
    const [first = 0, second] = await freePorts(2);
    if (second === first + 1) return first;
  }
}

/** Starts a member from the installed package, and performs a put, a snapshot and a restore. */
export async function checkInstalled(binDir: string, dir: string): Promise<void> {
  const env = { PATH: `${binDir}:${PATH}` };
  const daemon = await mustRun("kvorum", ["--version"], { cwd: dir, env });
  assert.equal(/^Kvorum Version: (.*)$/m.exec(daemon.stdout)?.[1], VERSION);
  const cli = await mustRun("kvorumctl", ["version"], { cwd: dir, env });
  assert.equal(/^kvorumctl version: (.*)$/m.exec(cli.stdout)?.[1], VERSION);
  const work = join(dir, "work");
  mkdirSync(work);
  writeFileSync(join(work, "everyday.sh"), SMOKE_SCRIPT);
  const smoke = await mustRun("sh", ["everyday.sh", String(await freePortPair())], {
    cwd: work,
    env,
  });
  assert.match(smoke.stdout, /^greeting\nhello$/m, smoke.stderr);
}

/** The names of etcd's programs must exist only after `kvorumctl drop-in install`. */
export async function checkDropIn(binDir: string, path = PATH): Promise<void> {
  assert.deepEqual(
    readdirSync(binDir).filter((name) => name.startsWith("etcd")),
    [],
  );
  const cwd = makeTempDir("names");
  await mustRun(join(binDir, "kvorumctl"), ["drop-in", "install", "."], { cwd });
  const { stdout } = await mustRun("/bin/sh", ["-ec", "./etcd --version; ./etcdutl version"], {
    cwd,
    env: { PATH: path },
  });
  assert.match(stdout, /^etcd Version: 3\.[^]*^etcdutl version: 3\./m);
}

const ON_ROCKSDB = `
  import { startMember } from "kvorum";
  try {
    await (await startMember({ storageEngine: "rocksdb" })).stop();
    console.log("started");
  } catch (error) {
    console.log(error.message);
  }
`;

/** Checks that RocksDB works in a project, at the latest after running the command that the error suggests. */
export async function checkRocksdb(dir: string): Promise<void> {
  writeFileSync(join(dir, "rocksdb.mjs"), ON_ROCKSDB);
  const start = async () => (await mustRun("node", ["rocksdb.mjs"], { cwd: dir })).stdout;
  const packages = /^the rocksdb .* "npm install -g (.*)".*\n$/.exec(await start())?.[1];
  if (packages !== undefined) {
    await mustRun("npm", ["install", "--prefer-offline", "--no-audit", ...packages.split(" ")], {
      cwd: dir,
    });
  }
  assert.equal(await start(), "started\n");
}

/** Opens the installed `kvorumctl ui` on a terminal, against an installed member. */
export async function checkUi(binDir: string): Promise<void> {
  const cluster = await Cluster.start({ size: 1, command: [join(binDir, "kvorum")] });
  const endpointsFlag = `--endpoints=${cluster.endpoints}`;
  const screen = new Screen([join(binDir, "kvorumctl"), endpointsFlag, "ui"]);
  try {
    await screen.waitForText("[1 keys]", "no keys", "? help");
    screen.press("q");
    assert.equal(await screen.exited, 0);
  } finally {
    screen.close();
    await cluster.dispose();
  }
}

/**
 * Checks that code next to the installed package can import the library and the client, and that the compiler
 * finds their types.
 */
export async function checkLibrary(binDir: string, client?: string): Promise<void> {
  const dir = join(dirname(binDir), "..");
  // Do this first: the standalone client package would hide a dependency on its types.
  await compile(dir, 'export * as server from "kvorum"; export * from "kvorum/client";');
  const source = client ?? (await packClient(makeTempDir("tarball")));
  // npm cannot add to the node_modules of pnpm.
  if (existsSync(join(dir, "pnpm-lock.yaml"))) {
    await mustRun("npx", [...PNPM_ADD, source], { cwd: dir });
  } else await mustRun("npm", ["install", source], { cwd: dir });
  await compile(dir, LIBRARY);
  const { stdout } = await mustRun("node", ["library.mjs"], { cwd: dir });
  assert.equal(stdout, "b\nb\n");
}

/** Compiles `source` to `library.mjs`, strictly and without `skipLibCheck`. */
async function compile(dir: string, source: string): Promise<void> {
  writeFileSync(join(dir, "library.mts"), source);
  const tsc = join(root, "node_modules/typescript/bin/tsc");
  const types = ["--types", "node", "--typeRoots", join(root, "node_modules/@types")];
  const strict = ["--module", "nodenext", "--target", "es2023", "--strict"];
  await mustRun("node", [tsc, ...strict, ...types, "library.mts"], { cwd: dir });
}

/** Runs two members in sequence. The second starts from a snapshot of the first. */
const SMOKE_SCRIPT = `
set -eu
serve() {
  kvorum dev --port "$1" --data-dir "$2" >"$2.log" 2>&1 &
  member=$!
  until kvorumctl endpoint health >/dev/null 2>&1; do
    kill -0 $member || { node -p 'fs.readFileSync(process.argv[1], "utf8")' "$2.log"; exit 1; }
  done
}
port=$1
export ETCDCTL_ENDPOINTS=127.0.0.1:$port
serve "$port" first
kvorumctl put greeting hello
kvorumctl snapshot save backup.db
kill $member; wait $member || true
kvorumctl snapshot restore backup.db --data-dir second/m1 --name m1 \\
  --initial-cluster m1=http://127.0.0.1:$((port + 1)) --initial-advertise-peer-urls http://127.0.0.1:$((port + 1))
serve "$port" second
kvorumctl get greeting
kill $member; wait $member || true
`;
