/** One cluster through the manual's procedures, under an application and the shipped snapshot job. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openTerminal } from "./transcript/open-terminal.ts";
import { parsePage, type Step } from "./transcript/parse-page.ts";
import { quote, type Terminal } from "./transcript/terminal.ts";
import { followSteps } from "./transcript/test-page.ts";

const SECURING = "guides/secure.md";

/** Returns the commands up to the next heading, with the names that a reader would replace. */
function readSection(page: string, heading: string, names: Record<string, string> = {}): Step[] {
  const sections = readFileSync(join(import.meta.dirname, "../../docs", page), "utf8").split(
    /^##+ /m,
  );
  let text = sections.find((section) => section.startsWith(heading)) ?? "";
  for (const [shown, own] of Object.entries(names)) text = text.replaceAll(shown, own);
  const steps = parsePage(`<!-- run sh blocks -->\n${text}`);
  assert.ok(steps.length > 0, `${page} has no commands under "${heading}"`);
  return steps;
}

async function grow(terminal: Terminal): Promise<void> {
  for (const name of ["m2", "m3"]) {
    const steps = readSection(SECURING, "Add two members", { m2: name });
    await followSteps(
      terminal,
      steps.slice(
        0,
        steps.findIndex(({ shown }) => shown === undefined),
      ),
    );
  }
}

async function secure(terminal: Terminal): Promise<void> {
  for (const n of [1, 2, 3, 4, 5]) {
    await followSteps(terminal, readSection(SECURING, `${n}. `));
    if (n === 3) await terminal.output("secure_snapshot_job");
  }
}

async function renumber(terminal: Terminal): Promise<void> {
  const read = (name: string): Step[] =>
    readSection("guides/members.md", "Renumber a running cluster", { m1: name });
  const [move] = /^kvorumctl member move .*/m.exec(read("m1")[0]!.command)!;
  for (const n of [1, 2, 3]) await terminal.output(`on m${n} ${quote(move)}`);
  for (const n of [1, 2, 3]) {
    // Only m1 has the admin's context.
    const restart = read(`m${n}`)[1]!.command.replace("systemctl", `ssh m${n} systemctl`);
    await terminal.output(`add_new_address ${n} && on m1 ${quote(restart)}`);
    await terminal.output(`on m${n} 'ip address del 10.0.0.${n}/24 dev eth0' && save_snapshot`);
  }
  const list = await terminal.output("on m1 'retry kvorumctl status; kvorumctl member list'");
  assert.equal(list.match(/https:\/\/10\.0\.1\./g)?.length, 6, list);
}

async function replaceEach(terminal: Terminal): Promise<void> {
  for (const n of [1, 2]) {
    const host = { m4: `m${n}`, "10.0.0.4": `10.0.1.${n}` };
    const steps = readSection("guides/members.md", "Reuse the host", host);
    // These members keep their log in the data directory.
    await followSteps(
      terminal,
      steps.filter(({ command }) => !command.includes("wal-dir")),
    );
  }
  await terminal.output("on m3 'systemctl stop kvorum'; retry on m1 'kvorumctl put ready 1'");
  await followSteps(terminal, readSection("guides/members.md", "Replace a member\n"));
}

/** The manual asks for a rotation after a signer is replaced. */
async function rotateCa(terminal: Terminal): Promise<void> {
  const steps = readSection("guides/certificates.md", "CA rotation", {
    "--output-dir app": "--output-dir app-tls",
  });
  const run = (part: Step[]) =>
    followSteps(
      terminal,
      part.map((step) => ({ ...step, shown: undefined })),
    );
  await run(steps.slice(0, -1));
  await terminal.output(
    "secure_application https://10.0.1.1:2379 && stop_snapshot_job && save_snapshot && start_snapshot_job",
  );
  await run(steps.slice(-1));
  await terminal.output(
    `create_age_key && on m1 "kvorumctl cert save-ca ca.age --recipients $(cat backup.pub)"`,
  );
}

test("a plaintext member grows to three, which are secured, renumbered and replaced", async (t) => {
  const terminal = await openTerminal(t, ["nsenter"]);
  if (terminal === undefined) return;
  const readLines = async (command: string): Promise<string[]> =>
    (await terminal.output(`${command} | cat`)).split("\n").filter((line) => line !== "");
  await terminal.output(`. ${quote(join(import.meta.dirname, "journey.sh"))}; start_first_member`);
  await terminal.output(
    "on m5 'kvorumctl context add plain --endpoints http://10.0.0.1:2379; kvorumctl context use plain'",
  );
  await terminal.output("start_application && start_snapshot_job");
  const successes = new Map([
    ["application.log", 0],
    ["snapshots.log", 0],
  ]);
  for (const stage of [grow, secure, renumber, replaceEach, rotateCa]) {
    await stage(terminal);
    for (const [log, before] of successes) {
      const lines = await readLines(`cat ${log}`);
      assert.deepEqual(
        lines.filter((line) => !line.startsWith("ok")),
        [],
        `${log} in ${stage.name}`,
      );
      assert.ok(lines.length > before, `${log} has not grown in ${stage.name}`);
      successes.set(log, lines.length);
    }
  }
  await terminal.output("stop_application && stop_snapshot_job && save_snapshot");
  assert.match(await terminal.output("on m1 'kvorumctl status'"), /All is well/);
  const acknowledged = (await readLines("cat application.log")).map((line) =>
    line.replace("ok ", ""),
  );
  const endpoints = ["10.0.1.1", "10.0.1.2", "10.0.0.4"].map(
    (host) => `--context secure --endpoints https://${host}:2379`,
  );
  for (const source of [
    ...endpoints,
    '--snapshot "$(ls -t /var/lib/kvorum-snapshots/* | head -1)"',
  ]) {
    const stored = new Set(
      await readLines(`on m5 'kvorumctl get /app/ --prefix --print-value-only ${source}'`),
    );
    assert.deepEqual(
      acknowledged.filter((key) => !stored.has(key)),
      [],
      source,
    );
  }
  t.diagnostic(`${acknowledged.length} puts, ${successes.get("snapshots.log")} snapshots`);
});
