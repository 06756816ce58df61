/** A three-member cluster with mTLS and auth, for testing the bulk commands. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after } from "node:test";
import { type Client, createClient, prefixRange, toText } from "@kvorum/client";
import { run } from "../../packages/ctl/src/run.ts";
import { MemoryIo } from "../../packages/ctl/src/testing/memory-io.ts";
import { runCommand } from "../harness/run-command.ts";
import { createSecureCluster } from "../harness/secure-cluster.ts";
import { launcher } from "../harness/server-kind.ts";

export interface Result {
  readonly code: number | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

export type Keys = Map<string, string>;

export async function startBulkCluster(flags: Record<string, string> = {}) {
  const { cluster, caFile, issue } = await createSecureCluster({ size: 3, flags });
  after(() => cluster.dispose());
  await cluster.startAll();
  const endpoints = cluster.members.map(({ endpoint }) => `https://${endpoint}`);
  const root = issue("root");
  const connectionFlags = ({ certFile, keyFile } = root): string[] => [
    `--endpoints=${endpoints.join(",")}`,
    `--cacert=${caFile}`,
    `--cert=${certFile}`,
    `--key=${keyFile}`,
    "--command-timeout=25s",
  ];
  const [ca, cert, key] = [caFile, root.certFile, root.keyFile].map((path) => readFileSync(path));
  const client: Client = createClient({ endpoints, tls: { ca, cert, key } });
  after(() => client.close());

  /** Runs kvorumctl in this process, to avoid the startup cost. */
  const ctl = async (args: readonly string[], input = "", user = root): Promise<Result> => {
    const io = new MemoryIo([...connectionFlags(user), ...args], input);
    return { code: await run(io), stdout: io.stdout, stderr: io.stderr };
  };
  const out = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await ctl(args);
    assert.equal(code, 0, `${args.join(" ")}: ${stderr}`);
    return stdout;
  };
  await out("user", "add", "root", "--no-password");
  await out("user", "grant-role", "root", "root");
  await out("auth", "enable");
  const command = [...launcher("kvorumctl"), ...connectionFlags()];
  return {
    cluster,
    client,
    issue,
    ctl,
    out,
    command,
    /** Runs a bash script in which `ctl` is kvorumctl and `args` are `$1`, `$2` and so on. */
    bash: (script: string, ...args: string[]): Promise<Result> =>
      runCommand("bash", [
        "--norc",
        "-c",
        `set -o pipefail; ctl() { ${command.join(" ")} "$@"; }; ${script}`,
        "-",
        ...args,
      ]),
    read: async (prefix = ""): Promise<{ keys: Keys; revision: number }> => {
      const { kvs, header } = await client.kv.range(prefixRange(prefix));
      const keys = new Map(kvs.map((kv) => [toText(kv.key), toText(kv.value)]));
      return { keys, revision: header?.revision ?? 0 };
    },
  };
}

export function jsonLines(keys: Iterable<readonly [string, string]>, prefix?: string): string {
  const entries = [...keys].map(([key, value]) => ({ key, value }));
  const lines = prefix === undefined ? entries : [{ prefix }, ...entries];
  return lines.map((entry) => `${JSON.stringify(entry)}\n`).join("");
}
