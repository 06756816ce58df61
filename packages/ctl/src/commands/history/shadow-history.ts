import type { MemberDetails } from "@kvorum/proto";
import type { Store } from "../../keyspace/pages.ts";
import type { Session } from "../../session/session.ts";

/**
 * Returns the store from which to read the history. A shadow member has it, but accepts no writes. If the session's only
 * endpoint is one, the session is therefore redirected to the cluster's voters.
 */
export async function redirectFromShadow(session: Session): Promise<Store> {
  const { client, call, endpoints } = session;
  const [endpoint] = endpoints;
  if (endpoint === undefined || endpoints.length > 1) return session;
  const found: { about?: MemberDetails } = {};
  const onAbout = (about: MemberDetails): void => void (found.about = about);
  // The command reports a failure itself, and a user without the root role may be denied the status.
  await call((options) => client.maintenance.status(endpoint, { ...options, onAbout })).catch(
    () => undefined,
  );
  if (found.about?.migration?.isShadow !== true) return session;
  const shadow = { call, client: session.createExtraClient() };
  await call((options) => client.syncEndpoints(options));
  return shadow;
}
