/** Runs the examples of the help on a terminal, on hosts with the shipped unit and directory layout. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { runCommand } from "../harness/run-command.ts";
import { launcher } from "../harness/server-kind.ts";
import { waitFor } from "../harness/wait-for.ts";
import { listExamples, parseServerHelp } from "./examples/list-examples.ts";
import { planExamples, type Step } from "./examples/plan.ts";
import { EXCEPTIONS, PLACEHOLDERS, SCENARIOS } from "./examples/scenarios.ts";
import { openTerminal } from "./transcript/open-terminal.ts";
import { quote, type Terminal } from "./transcript/terminal.ts";

const examples = listExamples();
const { assigned, unassigned } = planExamples(examples, SCENARIOS, EXCEPTIONS);

const onHost = ({ host = "m1" }: Step, script: string): string => `on ${host} ${quote(script)}`;

async function runExample(terminal: Terminal, step: Step, line: string): Promise<void> {
  const { before = "", until, meanwhile, input } = step;
  const typed = PLACEHOLDERS.reduce(
    (text, [pattern, value]) => text.replaceAll(pattern, value),
    line,
  );
  const command = `set -o pipefail; ${typed}`;
  const withInput = `printf ${quote(input ?? "")} | SHELL=$BASH script -qefc ${quote(`stty cols 120 rows 50; ${command}`)} /dev/null`;
  const script = onHost(step, `${before}\n${input === undefined ? command : withInput}`);
  if (until === undefined && meanwhile === undefined) {
    assert.equal(await terminal.run(script), step.status ?? 0, terminal.screen);
    return;
  }
  const read = await terminal.start(until === undefined ? script : `${script} </dev/tty`);
  try {
    if (meanwhile !== undefined) await terminal.output(onHost(step, meanwhile));
    if (until !== undefined)
      await waitFor(() => until.test(read()), `output that matches ${until}`);
    await terminal.output(until === undefined ? "wait $!" : "kill $!; wait $! || true");
  } catch (cause) {
    throw new Error(`${line}\nprinted:\n${read()}`, { cause });
  }
}

test("every example is run or listed, also those in the help of kvorum's subcommands", async (t) => {
  assert.deepEqual(unassigned, []);
  const [node = "", ...args] = launcher("kvorum");
  for (const line of examples.filter((example) => /^kvorum( [a-z]+)+$/.test(example))) {
    const { stdout, stderr } = await runCommand(node, [
      ...args,
      ...line.split(" ").slice(1),
      "--help",
    ]);
    assert.deepEqual(
      parseServerHelp(stdout + stderr).filter((shown) => !examples.includes(shown)),
      [],
    );
  }
  for (const exception of EXCEPTIONS) {
    for (const line of assigned.get(exception)!)
      t.diagnostic(`not run: ${line}: ${exception.reason}`);
  }
});

for (const { name, fixture, steps } of SCENARIOS) {
  test(`the examples work with ${name}`, async (t) => {
    const terminal = await openTerminal(t, ["nsenter", "jq", "openssl"]);
    if (terminal === undefined) return;
    await terminal.output(`. ${quote(join(import.meta.dirname, "examples/fixtures.sh"))}`);
    await terminal.output(`${fixture}; on m1 add_files`);
    for (const step of steps) {
      if (step.setup !== undefined) await terminal.output(onHost(step, step.setup));
      for (const line of assigned.get(step)!)
        await t.test(line, () => runExample(terminal, step, line));
    }
  });
}
