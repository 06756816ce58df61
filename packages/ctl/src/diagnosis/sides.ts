/** Collects the evidence of split brain, from every endpoint that responded, whether or not it is in the member list. */
import type { EndpointProber, EndpointView } from "./endpoint-prober.ts";
import { type Responder, UNKNOWN_LEADER, valueOf } from "./observations.ts";

type Prober = Pick<EndpointProber, "probe" | "read">;

/**
 * Statuses that name different leaders prove nothing, because an election may fall between them, or a deposed leader
 * may not know of it yet. Once all statuses are in, however, only the latest leader of a cluster can confirm a read.
 */
export async function observeSides(
  probes: readonly EndpointView[],
  prober: Prober,
): Promise<Responder[]> {
  const responders = [...Map.groupBy(probes, ({ endpoint }) => endpoint).values()].flatMap(
    ([probe]) =>
      probe !== undefined && "value" in probe.status
        ? [{ endpoint: probe.endpoint, status: probe.status.value, about: probe.about }]
        : [],
  );
  const led = responders.filter(({ status }) => ![0n, UNKNOWN_LEADER].includes(status.leader));
  const confirmations = await Promise.all(
    withRivalLeader(led).map(async (responder) =>
      (await isStillLed(responder, prober)) ? [responder] : [],
    ),
  );
  const confirmed = withRivalLeader(confirmations.flat());
  const duplicated = await confirmDuplicates(responders, prober);
  return responders.map((item) => ({
    ...item,
    hasRivalLeader: confirmed.includes(item),
    hasDuplicate: duplicated.includes(item),
  }));
}

type Response = Pick<Responder, "endpoint" | "status" | "about">;

const getInstanceId = ({ about }: Pick<Responder, "about">): string | undefined =>
  about?.instanceId;

/** A restart between two responses also gives two instance IDs, but the earlier one then never responds again. */
async function confirmDuplicates(
  responders: readonly Response[],
  prober: Prober,
): Promise<Response[]> {
  const suspects = withDuplicate(responders.filter((item) => getInstanceId(item) !== undefined));
  const later = await Promise.all(suspects.map(({ endpoint }) => prober.probe(endpoint)));
  const running = new Set(later.map(getInstanceId));
  return withDuplicate(suspects.filter((item) => running.has(getInstanceId(item))));
}

function withDuplicate(responders: readonly Response[]): Response[] {
  const members = Map.groupBy(
    responders,
    ({ status: { header } }) => `${header?.clusterId} ${header?.memberId}`,
  );
  return [...members.values()].filter((group) => new Set(group.map(getInstanceId)).size > 1).flat();
}

/** Reports whether a new linearizable read succeeds while the member still has the same leader, in the same term. */
async function isStillLed(
  { endpoint, status }: Pick<Responder, "endpoint" | "status">,
  prober: Prober,
): Promise<boolean> {
  const view = await prober.probe(endpoint);
  // A learner serves no linearizable reads.
  if ((status.isLearner && !status.isReadReplica) || "missing" in view.status) return false;
  if ((await prober.read(view, false)) !== undefined) return false;
  const after = valueOf((await prober.probe(endpoint)).status);
  return after?.leader === status.leader && after.raftTerm === status.raftTerm;
}

function withRivalLeader<T extends Pick<Responder, "status">>(responders: readonly T[]): T[] {
  return responders.filter(({ status: { header, leader } }) =>
    responders.some(
      ({ status }) => status.header?.clusterId === header?.clusterId && status.leader !== leader,
    ),
  );
}
