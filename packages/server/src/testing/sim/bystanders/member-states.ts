/**
 * The states of a member's machine and links. A state changes `scenario.cluster`, and wraps any period in which no store
 * could serve the bystanders in `scenario.check.duringOutage`.
 */
import { between, pick } from "./draw.ts";
import type { Actor } from "./scenario.ts";

export const MEMBER_STATES: Readonly<Record<string, Actor>> = {
  "a disk with short stalls": async (scenario, prng) => {
    const { machine } = pick(prng, scenario.cluster.servers);
    await scenario.every(between(prng, 2_000, 6_000), () =>
      machine.stallDisk(between(prng, 20, 200)),
    );
  },
};
