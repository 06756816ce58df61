/** Runs the programs of the page that connects an application, on a secure cluster whose first endpoint is down. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { ManagedCluster } from "../e2e/managed-cluster.ts";
import { openPython } from "../harness/python.ts";
import { minimalEnv, startCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";
import { CLIENTS_DIR, compile, JAVA_COMMAND } from "./install.ts";

const root = join(import.meta.dirname, "../..");
const PAGE = join(root, "docs/getting-started/connect.md");
const KEY = "/app/workers/a";
const TTL_MS = 10_000;
const WAIT = { timeoutMs: 60_000, intervalMs: 100 };

type Command = readonly string[];

function saveProgram(heading: string, path: string): string {
  const [, section = ""] = readFileSync(PAGE, "utf8").split(`\n## ${heading}\n`);
  const code = /^```\w+\n(.*?)^```/ms.exec(section)?.[1];
  assert.ok(code !== undefined, `the page has no program under "${heading}"`);
  writeFileSync(path, code);
  return path;
}

async function buildGo(heading: string, binary: string): Promise<Command> {
  const source = saveProgram(heading, `${binary}.go`);
  await compile(join(CLIENTS_DIR, "go"), "go", "build", "-buildvcs=false", "-o", binary, source);
  return [binary];
}

/** By the page's heading, which is also the language of the clients that install what the program needs. */
const BUILDERS: Readonly<Record<string, (dir: string) => Promise<Command>>> = {
  Go: (dir) => buildGo("Go", join(dir, "connect")),
  Python: async (dir) => [
    (await openPython()).path,
    saveProgram("Python", join(dir, "connect.py")),
  ],
  Java: (dir) => Promise.resolve([...JAVA_COMMAND, saveProgram("Java", join(dir, "Connect.java"))]),
  "Node.js": (dir) => {
    symlinkSync(join(root, "node_modules"), join(dir, "node_modules"));
    return Promise.resolve([process.execPath, saveProgram("Node.js", join(dir, "connect.mjs"))]);
  },
};

class RunningProgram implements Disposable {
  readonly child: ChildProcess;
  output = "";
  #hasEnded = false;

  constructor(cluster: ManagedCluster, [file = "", ...args]: Command) {
    const options = { cwd: cluster.dir, env: minimalEnv() };
    this.child = startCommand(file, [...args, ...cluster.urls.values()], options);
    for (const stream of [this.child.stdout!, this.child.stderr!]) {
      stream.on("data", (chunk: Buffer) => (this.output += chunk.toString()));
    }
    this.child.once("close", () => (this.#hasEnded = true));
  }

  waitForOutput(pattern: RegExp): Promise<RegExpExecArray> {
    return waitFor(
      () => {
        const match = pattern.exec(this.output);
        if (match === null && this.#hasEnded) throw new PermanentError(`exited:\n${this.output}`);
        return match;
      },
      `the output ${pattern}`,
      WAIT,
    );
  }

  [Symbol.dispose](): void {
    this.child.kill("SIGKILL");
  }
}

async function revokeLeaseOf(cluster: ManagedCluster, ...range: string[]): Promise<void> {
  const { kvs } = await cluster.json<{ kvs: { lease: string }[] }>("get", ...range);
  assert.ok(kvs[0] !== undefined, `${range[0]} has expired`);
  await cluster.out("lease", "revoke", kvs[0].lease);
}

async function checkConnect(cluster: ManagedCluster, command: Command): Promise<void> {
  using program = new RunningProgram(cluster, command);
  await program.waitForOutput(new RegExp(`^PUT ${KEY}$`, "m"));
  // Only a lease that is renewed outlives its TTL.
  await pause(TTL_MS * 1.2);
  await cluster.out("put", "/app/workers/b", "ready");
  await program.waitForOutput(/^PUT \/app\/workers\/b$/m);
  await revokeLeaseOf(cluster, KEY);
  await waitFor(() => program.child.exitCode === 1, "the program to notice the loss", WAIT);
}

/** A leader is replaced while it is paused, and its successor then loses its key in a restore. */
async function checkElection(cluster: ManagedCluster): Promise<void> {
  const command = await buildGo("Elect a leader in Go", join(cluster.dir, "worker"));
  const waitForToken = async (worker: RunningProgram): Promise<number> =>
    Number((await worker.waitForOutput(/^wrote with the token (\d+)\n/m))[1]);
  await cluster.out("snapshot", "save", "backup.db");
  using first = new RunningProgram(cluster, command);
  const firstToken = await waitForToken(first);
  using second = new RunningProgram(cluster, command);
  const count = (): Promise<string> => cluster.out("count", "/app/election/");
  await waitFor(async () => (await count()) === "2\n", "the second candidate", WAIT);
  assert.doesNotMatch(second.output, /wrote/);

  first.child.kill("SIGSTOP");
  const secondToken = await waitForToken(second);
  assert.ok(secondToken > firstToken);
  const lastRun = ["history", "/app/last-run", "-o", "json"];
  second.child.kill("SIGSTOP");
  const before = await cluster.out(...lastRun);
  first.child.kill("SIGCONT");
  await first.waitForOutput(/not leading/);
  assert.equal(await cluster.out(...lastRun), before, "the former leader has written");
  first[Symbol.dispose]();
  second.child.kill("SIGCONT");

  await cluster.out("snapshot", "restore", "backup.db", "--live", "--yes", "--no-save-previous");
  const [, token] = await second.waitForOutput(/not leading.*^wrote with the token (\d{10,})\n/ms);
  assert.ok(Number(token) > secondToken);
}

/** The members have different addresses, so a program must verify each one's certificate against its own endpoint. */
async function startCluster(): Promise<ManagedCluster> {
  const cluster = await ManagedCluster.start({ hosts: ["127.0.0.2", "127.0.0.3", "127.0.0.4"] });
  for (const line of [
    "role add app",
    "role grant-permission app readwrite /app/ --prefix",
    "user add app --no-password",
    "user grant-role app app",
    "cert issue app --output-dir app-tls",
  ]) {
    await cluster.out(...line.split(" "));
  }
  await cluster.stopMember("m1");
  return cluster;
}

/** Runs the programs in these languages. Resolves to each one's title, and its error if it has failed. */
export async function runPagePrograms(
  languages: ReadonlySet<string>,
): Promise<{ title: string; problems: string[] }[]> {
  const cluster = await startCluster();
  const results: { title: string; problems: string[] }[] = [];
  const run = async (title: string, check: () => Promise<void>): Promise<void> => {
    const problems = await check().then(
      () => [],
      (error: unknown) => [String(error)],
    );
    results.push({ title: `the manual's ${title}`, problems });
  };
  for (const [language, build] of Object.entries(BUILDERS)) {
    if (!languages.has(language)) continue;
    await run(`${language} program`, async () => checkConnect(cluster, await build(cluster.dir)));
  }
  if (languages.has("Go")) await run("Go worker", () => checkElection(cluster));
  await cluster.stop();
  return results;
}
