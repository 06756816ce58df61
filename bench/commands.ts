/**
 * CPU time of short commands as whole processes, and the size of the installed package: `pnpm bench commands`.
 * Installs the package as users do, interleaves the commands, and prints a table.
 */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../test/harness/cleanup.ts";
import { freePorts } from "../test/harness/free-ports.ts";
import { goTools } from "../test/harness/go-tools.ts";
import { minimalEnv, runCommand, startCommand } from "../test/harness/run-command.ts";
import { waitFor } from "../test/harness/wait-for.ts";
import { INSTALLERS, packTarball } from "../test/package/installed.ts";
import { computeSpread } from "./statistics.ts";

const RUNS = 10;
/** The first runs fill the page cache and kvorumctl's code cache. */
const WARM_UP = 2;
/** bash reports user and system time in milliseconds, which is more precise than /proc. */
const TIME_SCRIPT = `TIMEFORMAT="%3U %3S"; time "$@" >/dev/null`;

async function measureCpuMs(command: readonly string[], env: NodeJS.ProcessEnv): Promise<number> {
  const { code, stderr } = await runCommand(
    "bash",
    ["--norc", "-c", TIME_SCRIPT, "bash", ...command],
    {
      env,
    },
  );
  if (code !== 0) throw new Error(`${command.join(" ")}: ${stderr}`);
  const [user = 0, system = 0] = stderr.trim().split(" ").map(Number);
  return (user + system) * 1000;
}

function directorySize(dir: string): number {
  const entries = readdirSync(dir, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.reduce(
    (sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size,
    0,
  );
}

const formatMiB = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

const dir = makeTempDir("commands");
const tarball = await packTarball();
const binDir = await INSTALLERS.npm(tarball, dir);
const size = directorySize(join(dir, "node_modules"));
const [port] = await freePorts(1);
const env = minimalEnv({ ETCDCTL_ENDPOINTS: `127.0.0.1:${port}` });
const kvorumctl = join(binDir, "kvorumctl");
startCommand(join(binDir, "kvorum"), ["dev", "--port", String(port)], { env });
await waitFor(
  async () => (await runCommand(kvorumctl, ["endpoint", "health"], { env })).code === 0,
  "the member to serve",
);

const tools = await goTools("etcdctl");
const commands: Readonly<Record<string, readonly string[]>> = {
  "node -e 0": [process.execPath, "-e", "0"],
  "kvorumctl put a b": [kvorumctl, "put", "a", "b"],
  "kvorumctl get a": [kvorumctl, "get", "a"],
  "kvorumctl version": [kvorumctl, "version"],
  "kvorum --version": [join(binDir, "kvorum"), "--version"],
  ...(tools.skip === false ? { "etcdctl put a b": [tools.path.etcdctl, "put", "a", "b"] } : {}),
};
const times = new Map<string, number[]>(Object.keys(commands).map((name) => [name, []]));
for (let run = -WARM_UP; run < RUNS; run++) {
  for (const [name, command] of Object.entries(commands)) {
    const cpuTime = await measureCpuMs(command, env);
    if (run >= 0) times.get(name)?.push(cpuTime);
  }
}

console.log("| command | CPU time | ÷ bare Node.js |\n| --- | --- | --- |");
const baselineMs = computeSpread(times.get("node -e 0") ?? []).typical;
for (const [name, values] of times) {
  const { typical, min, max } = computeSpread(values);
  const range = `${typical.toFixed(0)} ms (${min.toFixed(0)}–${max.toFixed(0)})`;
  console.log(`| \`${name}\` | ${range} | ${(typical / baselineMs).toFixed(2)} |`);
}
console.log(
  `\nThe package tarball is ${formatMiB(statSync(tarball).size)}; the installed size is ${formatMiB(size)}.`,
);
process.exit(0);
