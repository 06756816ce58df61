import { initialMemberId } from "./cluster-config.ts";
import type { NemesisOptions } from "./nemesis.ts";
import type { SimMember } from "./sim-member.ts";

/**
 * Permanently kills or partitions a minority, in one direction or both. The remaining members must make
 * progress without it. Returns the partitioned members.
 */
export function failMinority(
  candidates: SimMember[],
  {
    members,
    network,
    prng,
    report,
  }: Pick<NemesisOptions, "members" | "network" | "prng" | "report">,
): Set<SimMember> {
  const partitioned = new Set<SimMember>();
  for (let count = prng.nextInt(Math.ceil(candidates.length / 2)); count > 0; count--) {
    const [broken] = candidates.splice(prng.nextInt(candidates.length), 1);
    if (broken === undefined) break;
    if (prng.chance(0.3)) {
      broken.retire();
      continue;
    }
    partitioned.add(broken);
    const direction = prng.nextInt(3);
    report(
      `${broken.name} stays ${["fully partitioned", "unable to receive", "unable to send"][direction]}`,
    );
    const id = initialMemberId(broken.name);
    for (const { name } of members().filter((member) => member !== broken)) {
      if (direction !== 1) network.disconnect(id, initialMemberId(name));
      if (direction !== 2) network.disconnect(initialMemberId(name), id);
    }
  }
  return partitioned;
}
