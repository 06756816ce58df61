/**
 * Runs the same applications through the same disturbances on etcd and on Kvorum, and fails if they fare worse on Kvorum.
 *
 * Usage: `pnpm test safeguards [--seed 1] [--filled] [--limit-mib N] [--release VERSION] [DISTURBANCE …]`
 *
 * The seed draws the data, the order and the targets. `--filled` runs only Kvorum, at two thirds of its data budget, and
 * allows no failure but the listed exceptions. The limit is 256 MiB, or 512 with `--filled`. `--release` tests an earlier
 * release instead of the checkout.
 */
import { parseArgs } from "node:util";
import { serverCommand, type ServerKind } from "../harness/server-kind.ts";
import { releaseCommand } from "../upgrade/released-build.ts";
import { DISTURBANCES } from "./disturbances.ts";
import { type Failure, formatFailures } from "./failure.ts";
import { fillForComparison, fillTwoThirds } from "./fill.ts";
import { findPrograms } from "./programs.ts";
import { drawPlan, runPlan } from "./run-plan.ts";
import { Testbed } from "./testbed.ts";
import { findViolations } from "./verdict.ts";

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: "string", default: "1" },
    filled: { type: "boolean", default: false },
    "limit-mib": { type: "string" },
    release: { type: "string" },
  },
});
if (!names.every((name) => Object.hasOwn(DISTURBANCES, name))) {
  console.error(`a disturbance must be one of: ${Object.keys(DISTURBANCES).join(", ")}`);
  process.exit(2);
}
const seed = Number(values.seed);
const limitMib = Number(values["limit-mib"] ?? (values.filled ? 512 : 256));
const plan = drawPlan(seed).filter(({ name }) => names.length === 0 || names.includes(name));

async function findCommand(kind: ServerKind): Promise<readonly string[]> {
  if (kind === "etcd" || values.release === undefined) return serverCommand(kind);
  return releaseCommand(values.release);
}

async function run(kind: ServerKind): Promise<Failure[][]> {
  const bed = await Testbed.start({ kind, command: await findCommand(kind), limitMib });
  try {
    const store = await (values.filled ? fillTwoThirds : fillForComparison)(bed, seed);
    const failures = await runPlan(bed, plan);
    await store.verify(bed.client);
    return failures;
  } finally {
    await bed.dispose();
  }
}

await findPrograms();
const kvorum = await run("kvorum");
const etcd = values.filled ? [] : await run("etcd");
let failed = 0;
for (const [i, { name }] of plan.entries()) {
  const violations = findViolations(name, kvorum[i]!, etcd[i] ?? []);
  if (violations.length > 0) failed++;
  console.log(
    [`${violations.length > 0 ? "not ok" : "ok    "} ${name}`, ...formatFailures(violations)].join(
      "\n",
    ),
  );
}
console.log(`${plan.length - failed} passed, ${failed} failed`);
process.exit(failed > 0 ? 1 : 0);
