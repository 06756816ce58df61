/** Runs kvorumctl and measures its process. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "../test/harness/run-command.ts";
import { launcher } from "../test/harness/server-kind.ts";

const TIMEOUT_MS = 900_000;
/** Makes the command write its peak RSS in KiB to a file on exit. */
const PEAK_REPORTER = `data:text/javascript,import{writeFileSync}from"node:fs";process.on("exit",()=>writeFileSync(process.env.PEAK_FILE,String(process.resourceUsage().maxRSS)))`;

/** Discards stdout, and rejects if the command fails. `directory` gets a temporary file. */
export async function measureCtl(
  directory: string,
  args: readonly string[],
): Promise<{ readonly seconds: number; readonly peakMiB: number }> {
  const [node = "", ...program] = launcher("kvorumctl");
  const peak = join(directory, "peak");
  const argv = [node, "--import", PEAK_REPORTER, ...program, ...args];
  const options = { env: { PEAK_FILE: peak }, timeoutMs: TIMEOUT_MS };
  const startMs = performance.now();
  const script = ["-c", 'exec "$@" >/dev/null', "-"];
  const { code, stderr } = await runCommand("/bin/sh", [...script, ...argv], options);
  const seconds = (performance.now() - startMs) / 1000;
  if (code !== 0) throw new Error(`kvorumctl ${args.join(" ")}: ${stderr}`);
  return { seconds, peakMiB: Number(await readFile(peak, "utf8")) / 1024 };
}
