import { join } from "node:path";
import type { TestContext } from "node:test";
import { netnsSkipReason } from "../../harness/netns.ts";
import { runCommand } from "../../harness/run-command.ts";
import { quote, Terminal } from "./terminal.ts";

async function getSkipReason(tools: readonly string[]): Promise<string | false> {
  for (const tool of ["bash", "script", "ip", ...tools]) {
    const { code } = await runCommand("sh", ["-c", `command -v ${tool}`]);
    if (code !== 0) return `${tool} is not installed`;
  }
  return netnsSkipReason();
}

/** Opens a terminal that has read fixtures.sh. Skips the test and returns undefined if one of `tools` is missing. */
export async function openTerminal(
  t: TestContext,
  tools: readonly string[],
): Promise<Terminal | undefined> {
  const reason = await getSkipReason(tools);
  if (reason !== false) {
    t.skip(reason);
    return undefined;
  }
  const terminal = new Terminal();
  t.after(() => terminal.close());
  await terminal.output(`. ${quote(join(import.meta.dirname, "fixtures.sh"))}`);
  return terminal;
}
