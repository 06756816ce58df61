/**
 * Builds the Go binaries that the tests use. etcd's own tools and our clients of its Go library come from the module in
 * `test/clients/go`. The HTTP/2 and gRPC conformance tools, the last etcd release with the v2 API and its clients, and
 * recent patch releases of etcd 3.5 and 3.6 come from separate modules. Binaries are cached in their module's `bin` until
 * a file in the module changes, or this one, which has the build flags.
 */
import { existsSync } from "node:fs";
import { mkdir, readdir, rename, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { makeTempDir } from "./cleanup.ts";
import { runCommand } from "./run-command.ts";

const clients = join(import.meta.dirname, "../clients");
const GO = join(clients, "go");
const CONFORMANCE = join(clients, "conformance");
const V2 = join(clients, "v2");
const ETCD_3_5 = join(clients, "etcd-3.5");
const ETCD_3_6 = join(clients, "etcd-3.6");

const PACKAGES = {
  etcd: "go.etcd.io/etcd/server/v3",
  etcdctl: "go.etcd.io/etcd/etcdctl/v3",
  etcdutl: "go.etcd.io/etcd/etcdutl/v3",
  benchmark: "go.etcd.io/etcd/v3/tools/benchmark",
  everyday: "./cmd/everyday",
  badrequests: "./cmd/badrequests",
  contender: "./cmd/contender",
  driver: "./cmd/driver",
  recipes: "./cmd/recipes",
  resend: "./cmd/resend",
  services: "./cmd/services",
  load: "./cmd/load",
  noisy: "./cmd/noisy",
  metricshape: "./cmd/metricshape",
  application: "./cmd/application",
  availability: "./cmd/availability",
  workload: "./cmd/workload",
  leak: "./cmd/leak",
  informer: "./cmd/informer",
  linearizability: "./cmd/linearizability",
  "etcd-3.5": "go.etcd.io/etcd/server/v3",
  "etcd-3.6": "go.etcd.io/etcd/server/v3",
  "etcdutl-3.5": "go.etcd.io/etcd/etcdutl/v3",
  "etcdutl-3.6": "go.etcd.io/etcd/etcdutl/v3",
  h2spec: "github.com/summerwind/h2spec/cmd/h2spec",
  interop: "google.golang.org/grpc/interop/client",
  etcd35: "go.etcd.io/etcd/server/v3",
  etcdctl35: "go.etcd.io/etcd/etcdctl/v3",
  v2session: "./cmd/session",
} as const;

/** The tools that are built from a module other than the main one. */
const MODULES: Readonly<Partial<Record<GoTool, string>>> = {
  h2spec: CONFORMANCE,
  interop: CONFORMANCE,
  etcd35: V2,
  etcdctl35: V2,
  v2session: V2,
  "etcd-3.5": ETCD_3_5,
  "etcdutl-3.5": ETCD_3_5,
  "etcd-3.6": ETCD_3_6,
  "etcdutl-3.6": ETCD_3_6,
};

function moduleDir(tool: GoTool): string {
  return MODULES[tool] ?? GO;
}

const binaryPath = (tool: GoTool): string => join(moduleDir(tool), "bin", tool);

export type GoTool = keyof typeof PACKAGES;

/** The paths of the requested binaries, or the reason why they are unavailable on this host. */
export type GoTools<T extends GoTool> =
  { readonly skip: false; readonly path: Readonly<Record<T, string>> } | { readonly skip: string };

const GO_MINOR_MIN = 27;

/**
 * Builds etcd as its releases are built. Go 1.27 defaults to a JSON decoder that words its errors differently, and to an
 * HTTP/2 server that limits etcd's TLS connections to 250 streams.
 */
export const GO_ENV: NodeJS.ProcessEnv = {
  ...process.env,
  GOEXPERIMENT: "nojsonv2",
  GOFLAGS: `${process.env["GOFLAGS"] ?? ""} -tags=http2legacy`,
};

async function go(module: string, args: readonly string[]): Promise<string> {
  const options = { cwd: module, env: GO_ENV, timeoutMs: 600_000 };
  const result = await runCommand("go", args, options);
  if (result.code !== 0) throw new Error(`go ${args.join(" ")} failed:\n${result.stderr}`);
  return result.stdout.trim();
}

/** Returns why the module cannot be built (Go is missing or too old, or downloads fail), or undefined if it can. */
async function skipReason(module: string): Promise<string | undefined> {
  let version: string;
  try {
    version = await go(module, ["env", "GOVERSION"]);
  } catch {
    return `no Go 1.${GO_MINOR_MIN} or newer on this machine`;
  }
  if (Number(/^go1\.(\d+)/.exec(version)?.[1] ?? 0) < GO_MINOR_MIN) {
    return `Go 1.${GO_MINOR_MIN} or newer is needed, this machine has ${version}`;
  }
  try {
    await go(module, ["mod", "download"]);
    return undefined;
  } catch {
    return "the Go modules cannot be downloaded";
  }
}

async function newestSourceMtime(module: string): Promise<number> {
  let newest = (await stat(import.meta.filename)).mtimeMs;
  for (const entry of await readdir(module, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || entry.parentPath === join(module, "bin")) continue;
    newest = Math.max(newest, (await stat(join(entry.parentPath, entry.name))).mtimeMs);
  }
  return newest;
}

async function build(module: string, name: string, target: string): Promise<void> {
  await mkdir(dirname(target), { recursive: true });
  const tempPath = `${target}.${process.pid}`;
  await go(module, ["build", "-buildvcs=false", "-ldflags=-s -w", "-o", tempPath, name]);
  await rename(tempPath, target);
}

/**
 * Builds missing and outdated binaries. Returns a skip reason if Go is unavailable, and throws on a compile
 * error. Safe to call from several processes at once.
 */
export async function goTools<T extends GoTool>(...tools: readonly T[]): Promise<GoTools<T>> {
  if (process.env["KVORUM_TEST_CORE"] !== undefined) {
    throw new Error("`pnpm test` builds no Go programs: name this suite *.slow.test.ts");
  }
  for (const tool of tools) {
    const module = moduleDir(tool);
    const target = binaryPath(tool);
    const sourceMtime = await newestSourceMtime(module);
    if (existsSync(target) && (await stat(target)).mtimeMs >= sourceMtime) continue;
    const reason = await skipReason(module);
    if (reason !== undefined) return { skip: reason };
    await build(module, PACKAGES[tool], target);
  }
  const path = Object.fromEntries(tools.map((tool) => [tool, binaryPath(tool)]));
  return { skip: false, path: path as Record<T, string> };
}

const ETCD_CACHE =
  process.env["KVORUM_ETCD_CACHE"] ?? join(import.meta.dirname, "../../node_modules/.cache/etcd");

/** Builds any release of etcd from 3.5 on, such as `3.6.8`, unless the cache has `VERSION/etcd`. */
export async function etcdRelease(version: string): Promise<GoTools<"etcd">> {
  const target = join(ETCD_CACHE, version, "etcd");
  if (!existsSync(target)) {
    const module = makeTempDir("etcd-release");
    await writeFile(join(module, "go.mod"), `module release\n\ngo 1.${GO_MINOR_MIN}.0\n`);
    const reason = await skipReason(module);
    if (reason !== undefined) return { skip: reason };
    try {
      await go(module, ["get", "-tool", `${PACKAGES.etcd}@v${version}`]);
    } catch {
      return { skip: `the Go modules of etcd ${version} cannot be downloaded` };
    }
    await build(module, PACKAGES.etcd, target);
  }
  return { skip: false, path: { etcd: target } };
}
