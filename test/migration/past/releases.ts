/** Locates the etcd releases through which a cluster is upgraded. etcd 3.4 comes from Debian 12's packages. */
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { makeTempDir } from "../../harness/cleanup.ts";
import { goTools } from "../../harness/go-tools.ts";
import { runCommand } from "../../harness/run-command.ts";

export interface Release {
  readonly server: string;
  /** The program that has `snapshot restore`. */
  readonly utility: string;
}

/** The reason why a run cannot take place on this host. */
export class Unavailable extends Error {}

const CACHE = join(import.meta.dirname, "../../../node_modules/.cache/etcd-3.4");
const TOOLS = {
  5: ["etcd-3.5", "etcdutl-3.5"],
  6: ["etcd-3.6", "etcdutl-3.6"],
  7: ["etcd", "etcdutl"],
} as const;

async function run(program: string, args: readonly string[], cwd = "."): Promise<string> {
  const { code, stdout, stderr } = await runCommand(program, args, {
    cwd,
    env: process.env,
    timeoutMs: 240_000,
  });
  if (code !== 0) throw new Error(`${program}: ${stderr.trim()}`);
  return stdout;
}

async function find34(): Promise<Release> {
  const server = process.env["ETCD34"] ?? join(CACHE, "usr/bin/etcd");
  const utility = process.env["ETCDCTL34"] ?? join(dirname(server), "etcdctl");
  try {
    if (server.startsWith(CACHE) && !existsSync(server)) {
      const directory = makeTempDir("etcd-packages");
      await run("apt-get", ["download", "etcd-client", "etcd-server"], directory);
      mkdirSync(CACHE, { recursive: true });
      for (const name of readdirSync(directory).sort()) {
        await run("dpkg-deb", ["-x", name, CACHE], directory);
      }
    }
    if (!(await run(server, ["--version"])).includes("Version: 3.4.")) {
      throw new Error(`${server} is another version`);
    }
    return { server, utility };
  } catch (error) {
    throw new Unavailable(`no etcd 3.4 (${(error as Error).message}): set ETCD34 and ETCDCTL34`);
  }
}

let release34: Promise<Release> | undefined;

/** Rejects with `Unavailable`. */
export async function findRelease(minor: number): Promise<Release> {
  if (minor === 4) return (release34 ??= find34());
  const [server, utility] = TOOLS[minor as keyof typeof TOOLS];
  const tools = await goTools(server, utility);
  if (tools.skip !== false) throw new Unavailable(tools.skip);
  return { server: tools.path[server], utility: tools.path[utility] };
}
