import { methodPath } from "../methods.ts";
import type { CallStep, Step } from "../sequence.ts";
import type { Random } from "../random.ts";
import type { Value } from "../value.ts";
import { call, leaseId } from "./kv.ts";
import { extreme, FIXED_LEASES } from "./parts.ts";

/** The TTLs are far apart and much longer than a run, so that leases have the same expiry order on both servers. */
const TTLS: readonly number[] = [4_000, 20_000, 100_000, 3_000_000, 9_000_000_000];
const KEEP_ALIVE_STREAM = "k0";

function anyLease(random: Random): Value {
  return random.chance(0.25) ? { $lease: random.below(3) } : leaseId(random);
}

function grant(random: Random): CallStep {
  const id = random.chance(0.8) ? { ID: random.pick(FIXED_LEASES) } : {};
  return call("LeaseGrant", { TTL: random.pick(TTLS), ...id });
}

/** Grants a short lease and revokes it immediately, because it would otherwise expire during the run. */
function shortGrant(random: Random): Step {
  const TTL = random.chance(0.4)
    ? extreme(random)
    : random.pick<Value>([0, 1, 2, 3, 5, 9_000_000_001]);
  const ID = 5_000;
  return {
    do: "together",
    steps: [call("LeaseGrant", { TTL, ID }), call("LeaseRevoke", { ID })],
  };
}

export function leaseStep(random: Random): Step {
  return random.weighted<() => Step>([
    [8, () => grant(random)],
    [2, () => shortGrant(random)],
    [3, () => call("LeaseRevoke", { ID: anyLease(random) })],
    [
      5,
      () =>
        call("LeaseTimeToLive", {
          ID: anyLease(random),
          ...(random.chance(0.6) ? { keys: true } : {}),
        }),
    ],
    [3, () => call("LeaseLeases", {})],
    [3, () => ({ do: "send", stream: KEEP_ALIVE_STREAM, request: { ID: anyLease(random) } })],
    [1.5, () => ({ do: "open", stream: KEEP_ALIVE_STREAM, path: methodPath("LeaseKeepAlive") })],
    [0.4, () => ({ do: "halfClose", stream: KEEP_ALIVE_STREAM })],
  ])();
}
