import type { MemberDetails, MemberListResponse } from "@kvorum/proto";
import { type Observation, valueOf } from "../../diagnosis/observations.ts";
import { Prober } from "../../diagnosis/prober.ts";
import type { Session } from "../../session/session.ts";

/** Returns the details of the first endpoint that responds. etcd has none. */
export async function readDetails(
  session: Session,
  prober: Prober = new Prober(session),
): Promise<Observation<MemberDetails | undefined>> {
  const done = new AbortController();
  const reads = session.endpoints.map(async (endpoint) => {
    const { status, about: value } = await prober.requestStatus(endpoint, done.signal);
    if ("missing" in status) throw new Error(status.missing);
    return { value };
  });
  return Promise.any(reads)
    .catch(() => ({ missing: "no endpoint responds" }))
    .finally(() => done.abort());
}

/** Needs no quorum. Returns undefined if no endpoint responds. */
export async function readLocalMembers(
  session: Session,
  prober: Prober = new Prober(session),
): Promise<MemberListResponse | undefined> {
  const list = await prober.probe(undefined, (client, options) =>
    client.cluster.memberList({ ...options, linearizable: false }),
  );
  return valueOf(list);
}
