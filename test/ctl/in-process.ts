import assert from "node:assert/strict";
import { run } from "../../packages/ctl/src/run.ts";
import { MemoryIo } from "../../packages/ctl/src/testing/memory-io.ts";

/** Runs kvorumctl in this process, to avoid the startup cost. Spaces separate the words of a line. */
export function inProcess(endpoints: string, env: NodeJS.ProcessEnv = {}) {
  const ctl = async (line: string, input = "") => {
    const io = new MemoryIo([`--endpoints=${endpoints}`, ...line.split(" ")], input, env);
    return { code: await run(io), stdout: io.stdout, stderr: io.stderr };
  };
  const out = async (line: string, input = ""): Promise<string> => {
    const { code, stdout, stderr } = await ctl(line, input);
    assert.equal(code, 0, `${line}: ${stderr}`);
    return stdout;
  };
  return { ctl, out };
}
