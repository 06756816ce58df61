/** Makes the current code act as an older release, by replacing methods of a member before it starts. */
import type { ClusterMemberAttrSetRequest } from "@kvorum/proto";
import { createFeatures, type startMember } from "../../features/features.ts";
import { type Build, CAPABILITY_SINCE } from "../../base/lib/capabilities.ts";
import { Reply } from "../../base/lib/reply.ts";
import { isReleaseBefore } from "../../base/lib/version.ts";
import type { FeatureHost, RunningFeature } from "../../member/feature.ts";
import { Member } from "../../member/member.ts";

export const RELEASE_WITHOUT_WRITE_IDS = "0.6.0";

/** Returns the build that a release advertises. */
export function toBuild(release: string): Build {
  if (isReleaseBefore(release, "0.4.0")) return { release };
  const known = Object.entries(CAPABILITY_SINCE).filter(
    ([, since]) => !isReleaseBefore(release, since),
  );
  return { release, capabilities: known.map(([name]) => name) };
}

/** The member publishes the older build, filters nothing as the leader, and leaves the stored result table as it is. */
export const startWithoutWriteIds: typeof startMember = (settings, deps) =>
  Member.start(settings, deps, {
    ...createFeatures(settings, deps),
    older: { attach: removeWriteIds },
  });

function removeWriteIds({ core }: FeatureHost): RunningFeature {
  const { state, duplicates, proposals, node } = core;
  const table = state.writeResults;
  table.endEpoch();
  table.startEpoch = table.load = table.save = () => {};
  duplicates.propose = (all) => {
    node.propose(
      all.map(({ data }) => data),
      "this-term",
    );
    return [];
  };
  const submit = proposals.submit.bind(proposals);
  proposals.submit = (kind, message, ...rest) => {
    if (kind === "clusterMemberAttrSet") {
      const request = message as ClusterMemberAttrSetRequest;
      // A reply that never settles keeps the member from trying again.
      if (request.startsWriteEpoch) return new Reply();
      if (request.memberAttributes !== undefined)
        Object.assign(request, toBuild(RELEASE_WITHOUT_WRITE_IDS));
    }
    return submit(kind, message, ...rest);
  };
  return {};
}
