import { methodPath } from "../methods.ts";
import { callCount, type Sequence, type Step } from "../sequence.ts";
import { Random } from "../random.ts";
import { clusterStep, disarm } from "./cluster.ts";
import { call, kvStep } from "./kv.ts";
import { leaseStep } from "./lease.ts";
import { malformedStep } from "./malformed.ts";
import { FIXED_LEASES } from "./parts.ts";
import { scenario } from "./scenario.ts";
import { txnStep } from "./txn.ts";
import { watchStep } from "./watch.ts";

const DEFAULT_REQUEST_BYTES_MAX = 1_572_864;
/** Every third seed runs the servers with low limits, which sequences often hit. */
const SMALL_LIMITS_EVERY = 3;
const SMALL_REQUEST_BYTES_MAX = 20_000;
const RESTART_CHANCE = 0.002;
const DISARM_CHANCE = 0.03;
const SCENARIO_CHANCE = 0.008;

/** Opens streams and grants leases, without which most steps would have no effect. */
function setupSteps(): Step[] {
  return [
    ...["w0", "w1", "w2"].map(
      (stream): Step => ({ do: "open", stream, path: methodPath("Watch") }),
    ),
    { do: "open", stream: "k0", path: methodPath("LeaseKeepAlive") },
    // Space the TTLs apart so that the expiry order is deterministic. A stalled server may grant two leases at the same
    // lease clock time.
    ...FIXED_LEASES.map((ID, i) => call("LeaseGrant", { ID, TTL: 30_000 + 10_000 * i })),
    { do: "send", stream: "w0", request: { create_request: { key: "\0", range_end: "\0" } } },
  ];
}

/** Generates the sequence for a seed. It is deterministic for a given version of the generator. */
export function generateSequence(seed: number, calls: number): Sequence {
  const random = new Random(seed);
  const hasSmallLimits = seed % SMALL_LIMITS_EVERY === 0;
  const requestBytesMax = hasSmallLimits ? SMALL_REQUEST_BYTES_MAX : DEFAULT_REQUEST_BYTES_MAX;
  const flags: Record<string, string> = hasSmallLimits
    ? { "max-request-bytes": String(requestBytesMax), "max-txn-ops": "16" }
    : {};
  const next = (): Step[] => {
    if (random.chance(RESTART_CHANCE)) return [{ do: "restart" }];
    if (random.chance(DISARM_CHANCE)) return [disarm()];
    if (random.chance(SCENARIO_CHANCE)) return scenario(random);
    const step = random.weighted<() => Step>([
      [50, () => kvStep(random)],
      [14, () => txnStep(random)],
      [14, () => watchStep(random)],
      [9, () => leaseStep(random)],
      [6, () => clusterStep(random)],
      [7, () => malformedStep(random, requestBytesMax)],
    ])();
    return [step];
  };
  const steps = setupSteps();
  while (callCount(steps) < calls) steps.push(...next());
  return { seed, flags, steps };
}
