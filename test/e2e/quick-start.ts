/**
 * Follows the README's quick start as a new user who has only Node. Copies the committed tree into an empty directory
 * and runs the commands with node, npm and basic shell tools, but without git, Python, a compiler or Go.
 *
 * The commands come from the fenced blocks under the heading "Quick start". The first starts the server, which must
 * become ready. The others run in order, tests last, and must succeed.
 *
 * Usage: `node --conditions=source test/e2e/quick-start.ts [--without-tests]`
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { makeTempDir, trackChild } from "../harness/cleanup.ts";
import { runCommand } from "../harness/run-command.ts";
import { PermanentError, waitFor } from "../harness/wait-for.ts";

const root = join(import.meta.dirname, "../..");
const TIMEOUT_MS = 600_000;

const BINARIES =
  "node npm npx sh env sed dirname basename uname cat ls cp mv rm mkdir ln chmod grep";
/** Commands that run until interrupted, or need tools that a new user does not have. */
const SKIPPED_COMMANDS = /^git clone|^etcdctl|kvorumctl watch/;

/** Creates `dir` with links to only these binaries, and returns it for use as PATH. */
function createBinDir(dir: string, programs: readonly string[]): string {
  mkdirSync(dir);
  for (const program of programs) {
    const found = execFileSync("sh", ["-c", `command -v ${program}`], { encoding: "utf8" }).trim();
    symlinkSync(found, join(dir, program));
  }
  return dir;
}

function parseQuickStart(readme: string): string[] {
  const section = /^##+ Quick ?start\b[^\n]*\n([\s\S]*?)(?=^## |(?![\s\S]))/im.exec(readme)?.[1];
  const blocks = [...(section ?? "").matchAll(/```\w*\n([\s\S]*?)```/g)];
  if (blocks.length === 0) throw new Error('README.md has no fenced block below "Quick start"');
  const lines = blocks.flatMap((block) => (block[1] ?? "").split("\n"));
  const runnable = lines
    .map((line) =>
      line
        .replace(/^\$ /, "")
        .replace(/\s+#.*$/, "")
        .trim(),
    )
    .filter((line) => line !== "" && !line.startsWith("#") && !SKIPPED_COMMANDS.test(line));
  const isTest = (line: string): boolean => / test$/.test(line);
  const tests = process.argv.includes("--without-tests") ? [] : runnable.filter(isTest);
  return [...runnable.filter((line) => !isTest(line)), ...tests];
}

const dir = makeTempDir("quick-start");
const clone = join(dir, "kvorum");
const home = join(dir, "home");
mkdirSync(clone);
mkdirSync(home);
const archive = execFileSync("git", ["archive", "HEAD"], { cwd: root, maxBuffer: 1 << 30 });
execFileSync("tar", ["-x", "-C", clone], { input: archive });

const path = createBinDir(join(dir, "bin"), BINARIES.split(" "));
const env = { PATH: path, HOME: home };
const [server, ...commands] = parseQuickStart(readFileSync(join(clone, "README.md"), "utf8"));
if (server === undefined || commands.length === 0) {
  throw new Error("the quick start needs a server and at least one command");
}

console.log(`$ ${server}`);
const started = performance.now();
const daemon = spawn("/bin/sh", ["-c", server], {
  cwd: clone,
  env,
  detached: true,
  stdio: ["ignore", "pipe", "pipe"],
});
trackChild(daemon);
process.on("exit", () => {
  if (daemon.pid !== undefined && daemon.exitCode === null) process.kill(-daemon.pid, "SIGKILL");
});
let serverOutput = "";
for (const output of [daemon.stdout, daemon.stderr]) {
  output.on("data", (chunk: Buffer) => (serverOutput += chunk.toString()));
}
const isReady = (): boolean => {
  if (daemon.exitCode !== null) {
    throw new PermanentError(`the server exited with ${daemon.exitCode}:\n${serverOutput}`);
  }
  return serverOutput.includes("ready to serve client requests");
};
await waitFor(isReady, "the server to be ready", { timeoutMs: TIMEOUT_MS });
console.log(`ready after ${((performance.now() - started) / 1000).toFixed(1)} s`);

for (const command of commands) {
  const result = await runCommand("/bin/sh", ["-c", command], {
    cwd: clone,
    env,
    timeoutMs: TIMEOUT_MS,
  });
  console.log(`$ ${command}\n${result.stdout}${result.stderr}`);
  if (result.code !== 0) throw new Error(`${command}: exit ${result.code}`);
}
console.log(`the quick start succeeded in ${dirname(clone)}`);
process.exit(0);
