import { hideEndpointPasswords } from "@kvorum/proto";
import { commandError } from "../../ctl-error.ts";
import { formatError } from "../../format-error.ts";
import type { Session } from "../../session/session.ts";

/** Returns the target endpoints: the configured ones or, with `--cluster`, the client URLs of all members. */
export async function clusterEndpoints({
  client,
  call,
  endpoints,
  flags,
}: Session): Promise<readonly string[]> {
  if (!flags.bool("cluster")) return endpoints;
  try {
    const { members } = await call((options) => client.cluster.memberList(options));
    return members.flatMap((member) => member.clientURLs.map(hideEndpointPasswords));
  } catch (error) {
    const reason = formatError(error);
    throw commandError(`failed to fetch endpoints from etcd cluster member list: ${reason}`, {
      cause: error,
    });
  }
}
