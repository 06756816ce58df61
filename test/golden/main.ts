/**
 * Runs the golden CLI scenarios in four combinations: etcdctl and kvorumctl, each against etcd and Kvorum.
 * All four must produce the same output. `REWRITE=1` records the output of etcdctl against etcd for
 * recorded.test.ts. Commands that etcdctl does not have are compared between the two servers.
 *
 * Usage: `node --conditions=source --import tsx test/golden/main.ts [scenario …]`
 */
import { SCENARIOS } from "./all-scenarios.ts";
import { compareEntries } from "./compare.ts";
import { writeRecorded } from "./recorded.ts";
import { invocationCount, type Scenario } from "./scenario.ts";
import { type Column, runScenario } from "./session.ts";

const REFERENCE: Column = { ctl: "etcdctl", server: "etcd" };
/** kvorumctl runs as a subprocess only against Kvorum. Once is enough, and process startup is slow. */
const OTHERS: readonly Column[] = [
  { ctl: "etcdctl", server: "kvorum" },
  { ctl: "kvorumctl", server: "etcd", here: true },
  { ctl: "kvorumctl", server: "kvorum" },
];

/** Returns the combinations to run, with the reference first. */
function columnsOf({ members, own }: Scenario): readonly [Column, ...Column[]] {
  if (own === true) return [{ ctl: "kvorumctl", server: "etcd", here: true }, ...OTHERS.slice(2)];
  // A scenario without a server has one combination per CLI.
  return [REFERENCE, ...(members === 0 ? OTHERS.slice(2) : OTHERS)];
}

async function check(scenario: Scenario): Promise<number> {
  const columns = columnsOf(scenario);
  const [expected = [], ...others] = await Promise.all(
    columns.map((column) => runScenario(scenario, column)),
  );
  if (process.env["REWRITE"] !== undefined) writeRecorded(scenario.name, expected);
  let different = 0;
  for (const [i, entries] of others.entries()) {
    const column = columns[i + 1] as Column;
    const found = compareEntries(scenario.name, column, expected, entries);
    different += found.length;
    for (const text of found) {
      console.log(`${scenario.name}: ${column.ctl} with ${column.server}\n${text}`);
    }
  }
  const count = invocationCount(scenario);
  console.log(
    `${scenario.name}: ${count} invocations, ${columns.length} combinations, ${different} differences`,
  );
  return different;
}

const wanted = process.argv.slice(2);
const selected = SCENARIOS.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
let total = 0;
for (const scenario of selected) total += await check(scenario);
const invocations = selected.reduce((sum, scenario) => sum + invocationCount(scenario), 0);
console.log(`${invocations} invocations, ${total} differences`);
process.exit(total === 0 ? 0 : 1);
