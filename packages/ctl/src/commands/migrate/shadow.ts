/** `migrate promote` and `migrate remove-shadow`: end a member's time as a shadow. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Command } from "../../command.ts";
import { commandError } from "../../ctl-error.ts";
import { findMissingFlags, findVersionProblems } from "../../diagnosis/checks/migration.ts";
import { type MemberState, responsiveMembers } from "../../diagnosis/observations.ts";
import { hexId } from "../../printers/table-data.ts";
import { resultReport } from "../shared/result.ts";
import { observeCluster, type ObservedCluster, requireSafe } from "./observe.ts";

function findShadow({ state }: ObservedCluster, advise: (id: string) => string): MemberState {
  const [shadow, other] = state.members.filter(({ about }) => about?.migration?.isShadow === true);
  if (other !== undefined) {
    throw commandError("several shadow members respond: name only one in --endpoints");
  }
  if (shadow !== undefined) return shadow;
  const unnamed = state.members.find(({ isLearner, hasStarted }) => isLearner && !hasStarted);
  if (unnamed === undefined) throw commandError("the cluster has no shadow member");
  throw commandError(
    `no shadow member responds: add its client URL to --endpoints${advise(hexId(unnamed.id))}`,
  );
}

/** A shadow member accepts no changes, and only the leader can judge a promotion. */
async function sendToLeader({ session, state }: ObservedCluster): Promise<void> {
  const leader = responsiveMembers(state).find(([{ id }, status]) => status.leader === id);
  if (leader === undefined) throw commandError(`no leader responds: run ${kvorumctl("status")}`);
  session.client.setEndpoints([leader[0].endpoint]);
  await session.checkWritable();
}

export const migratePromote: Command = async (context) => {
  const cluster = await observeCluster(context);
  const shadow = findShadow(cluster, () => "");
  const { id, name, about, deep } = shadow;
  const [problem] = findVersionProblems(cluster.state, "voter");
  if (problem !== undefined) throw commandError(problem);
  if (about!.migration!.verifiedRevision === 0) {
    throw commandError(`${name} has not compared its hash with etcd's yet: try again later`);
  }
  if ("missing" in deep.settings) {
    throw commandError(
      `the flags of ${name} cannot be compared with etcd's: ${deep.settings.missing}`,
    );
  }
  const flags = findMissingFlags(shadow, cluster.state);
  if (flags.length > 0) {
    throw commandError(
      `the flags of ${name} differ from etcd's: restart it with ${flags.join(" ")}`,
    );
  }
  requireSafe(cluster);
  await sendToLeader(cluster);
  const { client, call } = cluster.session;
  await call((options) => client.cluster.memberPromote(id, options));
  return resultReport([`${name} (${hexId(id)}) is now a voter`], { id: hexId(id), name });
};

export const migrateRemoveShadow: Command = async (context) => {
  const cluster = await observeCluster(context);
  const { id, name } = findShadow(
    cluster,
    (unnamed) =>
      `; if it is down, and is the learner without a name, run ${kvorumctl("member remove", [unnamed])}`,
  );
  await sendToLeader(cluster);
  const { client, call } = cluster.session;
  await call((options) => client.cluster.memberRemove(id, options));
  return resultReport(
    [
      `Removed ${name} (${hexId(id)}). It exits. etcd has all its keys, but only its data directory has their history.`,
    ],
    { id: hexId(id), name },
  );
};
