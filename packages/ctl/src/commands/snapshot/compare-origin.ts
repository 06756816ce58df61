/** Determines whether a snapshot file comes from the cluster that it is about to be restored into. */
import { hasOtherOrigin, type MemberDetails, provenanceWarnings } from "@kvorum/proto";
import type { SnapshotDescription } from "@kvorum/server/offline";
import type { Session } from "../../session/session.ts";
import { formatMembers } from "./snapshot-summary.ts";

export interface OriginComparison {
  /** Null if the file records neither its cluster nor its members. */
  readonly isOtherCluster: boolean | null;
  /** True only if the origin IDs prove it. Equal cluster or member IDs do not. */
  readonly isOwn: boolean;
  readonly warnings: readonly string[];
}

/** Resolves to undefined for etcd, and if the caller may not read the status. */
function readDetails(
  { client, call, endpoints }: Session,
  clusterId: string,
): Promise<MemberDetails | undefined> {
  const read = async (endpoint: string): Promise<MemberDetails | undefined> => {
    let details: MemberDetails | undefined;
    const { header } = await call((options) =>
      client.maintenance.status(endpoint, { ...options, onAbout: (about) => (details = about) }),
    );
    if (header?.clusterId.toString(16) !== clusterId) throw new Error("cluster ID mismatch");
    return details;
  };
  return Promise.any(endpoints.map(read)).catch(() => undefined);
}

/** Resolves to undefined if the file comes from the session's cluster, and to null if only the IDs that flags determine match. */
async function findDifference(
  session: Session,
  description: SnapshotDescription,
): Promise<string | null | undefined> {
  const { provenance } = description;
  const names = formatMembers(description);
  const { header, members } = await session.call((options) =>
    session.client.cluster.memberList(options),
  );
  if (provenance === undefined) {
    const ids = new Set(members.map(({ ID }) => ID.toString(16)));
    if (description.members.some(({ id }) => ids.has(id))) return null;
    return `seems to come from another cluster: none of its members (${names}) has the ID of a current one`;
  }
  const clusterId = header?.clusterId.toString(16);
  if (provenance.clusterId !== clusterId) {
    return `comes from another cluster, ${provenance.clusterId}${names && ` (${names})`}; this is cluster ${clusterId}`;
  }
  const { originId } = (await readDetails(session, clusterId)) ?? {};
  if (originId === undefined || provenance.originId === undefined) return null;
  if (!hasOtherOrigin(provenance, { originId })) return undefined;
  return "comes from another cluster, which has the same ID because it was bootstrapped with the same flags";
}

export async function compareOrigin(
  session: Session,
  name: string,
  description: SnapshotDescription,
): Promise<OriginComparison> {
  const { provenance, members } = description;
  const warnings = provenanceWarnings(provenance);
  if (provenance === undefined && members.length === 0)
    return { isOtherCluster: null, isOwn: false, warnings };
  const difference = await findDifference(session, description);
  if (typeof difference !== "string")
    return { isOtherCluster: false, isOwn: difference === undefined, warnings };
  return { isOtherCluster: true, isOwn: false, warnings: [`${name} ${difference}`, ...warnings] };
}
