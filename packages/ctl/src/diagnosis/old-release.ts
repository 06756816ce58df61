/** Refuses members whose release is too old for their reports and results to be read correctly. */
import type { MemberDetails } from "@kvorum/proto";
import { commandError } from "../ctl-error.ts";
import type { Store } from "../keyspace/pages.ts";

const OLD_RELEASE = /^0\.[0-8]\./;

/** The report of an etcd member is undefined. */
export function refuseOldRelease(name: string, about: MemberDetails | undefined): void {
  if (about === undefined || !OLD_RELEASE.test(about.version)) return;
  throw commandError(
    `${name} runs Kvorum ${about.version}, which this command does not support: ` +
      "use kvorumctl 0.9.0, and upgrade through 0.9.0 or with all members stopped",
  );
}

/** A failed status is ignored, because the command's own request reports the cause. */
export async function refuseOldEndpoint(store: Store): Promise<void> {
  refuseOldRelease("the endpoint", await tryReadDetails(store));
}

/** Returns undefined for etcd, and if the request fails. */
export async function tryReadDetails(
  { client, call }: Store,
  endpoint?: string,
): Promise<MemberDetails | undefined> {
  let about: MemberDetails | undefined;
  const onAbout = (details: MemberDetails): void => void (about = details);
  await call((options) => client.maintenance.status(endpoint, { ...options, onAbout })).catch(
    () => undefined,
  );
  return about;
}
