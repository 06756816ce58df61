/** Identifies the members of other clusters that respond at a command's endpoints or at its members' URLs. */
import type { Session } from "../session/session.ts";
import type { EndpointView } from "./endpoint-prober.ts";
import { type ForeignEndpoint, valueOf } from "./observations.ts";

type Examine = (views: readonly EndpointView[], clusterId: bigint) => Promise<ForeignEndpoint[]>;

/**
 * Starts with the context's own endpoints that no member advertises any more. The returned function does not wait for
 * those that are still silent, because a host that is gone must not delay every command.
 */
export function startForeignSurvey({ openProbe, client, endpoints, call }: Session): Examine {
  if (openProbe === undefined) return () => Promise.resolve([]);
  const former = client.endpoints.filter((url) => !endpoints.includes(url)).map(openProbe);
  const reported = new Map<string, bigint>();
  for (const opening of former) {
    void call(async ({ timeoutMs = 0 }) => {
      const probe = await opening;
      reported.set(probe.endpoint, await probe.readClusterId(timeoutMs));
    }).catch(() => undefined);
  }
  const identify = (endpoint: string, view?: EndpointView): Promise<ForeignEndpoint[]> =>
    call(async ({ timeoutMs = 0 }) => {
      using probe = await openProbe(endpoint);
      const status = view && valueOf(view.status);
      try {
        const [{ clusterId, memberId, raftTerm }, members] = await Promise.all([
          status?.header ?? probe.identify(timeoutMs),
          // The list may need a login, and the password is not for this cluster.
          view?.local ? valueOf(view.local.members) : probe.members(timeoutMs).catch(() => []),
        ]);
        const name = members?.find(({ ID }) => ID === memberId)?.name;
        const isEtcd = status && view.about === undefined;
        const sourceMemberIds = view?.about?.restore?.sourceMemberIds;
        return [
          {
            endpoint,
            clusterId,
            memberId,
            raftTerm,
            name,
            isEtcd,
            isFormer: !view,
            sourceMemberIds,
          },
        ];
      } catch {
        return [];
      }
    });
  return async (views, ownId) => {
    for (const probe of await Promise.all(former)) probe.close();
    const isOther = (id = 0n): boolean => id !== 0n && ownId !== 0n && id !== ownId;
    const foreign = new Map<string, EndpointView | undefined>();
    for (const [endpoint, id] of reported) if (isOther(id)) foreign.set(endpoint, undefined);
    for (const view of views.toReversed()) {
      const isForeign = view.isForeign ?? isOther(valueOf(view.status)?.header?.clusterId);
      if (isForeign) foreign.set(view.endpoint, view);
    }
    const found = await Promise.all([...foreign].map((entry) => identify(...entry)));
    return found.flat().filter(({ clusterId }) => isOther(clusterId));
  };
}
