/**
 * Runs the golden CLI scenarios in four combinations: etcdctl and kvorumctl, each against etcd and Kvorum.
 * All four must produce the same output. `REWRITE=1` records the output of etcdctl against etcd for
 * recorded.slow.test.ts. Commands that etcdctl does not have are compared between the two servers.
 *
 * Usage: `pnpm test golden [scenario …]`
 */
import { SCENARIOS } from "./all-scenarios.ts";
import { compareEntries } from "./compare.ts";
import { writeRecorded } from "./recorded.ts";
import { invocationCount, type Scenario } from "./scenario.ts";
import { type Combination, runScenario } from "./session.ts";

const REFERENCE: Combination = { ctl: "etcdctl", server: "etcd" };
/**
 * Against etcd, kvorumctl runs in-process, because process startup is slow. Against Kvorum, it runs as a subprocess.
 */
const OTHERS: readonly Combination[] = [
  { ctl: "etcdctl", server: "kvorum" },
  { ctl: "kvorumctl", server: "etcd", inProcess: true },
  { ctl: "kvorumctl", server: "kvorum" },
];

/** Returns the combinations to run, with the reference first. */
function getCombinations({
  members,
  kvorumctlOnly,
}: Scenario): readonly [Combination, ...Combination[]] {
  if (kvorumctlOnly === true) {
    return [{ ctl: "kvorumctl", server: "etcd", inProcess: true }, ...OTHERS.slice(2)];
  }
  // A scenario without a server has one combination per CLI.
  return [REFERENCE, ...(members === 0 ? OTHERS.slice(2) : OTHERS)];
}

async function checkScenario(scenario: Scenario): Promise<number> {
  const combinations = getCombinations(scenario);
  const [expected = [], ...others] = await Promise.all(
    combinations.map((combination) => runScenario(scenario, combination)),
  );
  if (process.env["REWRITE"] !== undefined) writeRecorded(scenario.name, expected);
  let mismatchCount = 0;
  for (const [i, entries] of others.entries()) {
    const combination = combinations[i + 1] as Combination;
    const mismatches = compareEntries(scenario.name, combination, expected, entries);
    mismatchCount += mismatches.length;
    for (const text of mismatches) {
      console.log(`${scenario.name}: ${combination.ctl} with ${combination.server}\n${text}`);
    }
  }
  const count = invocationCount(scenario);
  console.log(
    `${scenario.name}: ${count} invocations, ${combinations.length} combinations, ${mismatchCount} differences`,
  );
  return mismatchCount;
}

const requested = process.argv.slice(2);
const selected = SCENARIOS.filter(({ name }) => requested.length === 0 || requested.includes(name));
let total = 0;
for (const scenario of selected) total += await checkScenario(scenario);
const invocations = selected.reduce((sum, scenario) => sum + invocationCount(scenario), 0);
console.log(`${invocations} invocations, ${total} differences`);
process.exit(total === 0 ? 0 : 1);
