/** Checks etcd's versions and this member's flags before it takes part in a migrating cluster. */
import {
  findEtcdMinorProblem,
  findEtcdVersionProblem,
  getEtcdMinor,
  type MigrationRole,
} from "@kvorum/proto";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import { formatId, type Member } from "../../membership/member.ts";
import type { Dialer } from "../../peer/dialer.ts";
import { callPeer } from "../../peer/peer-client.ts";
import { PATHS } from "../../peer/protocol.ts";
import type { MemberSettings } from "../../member/member-options.ts";
import type { EtcdMember } from "./adopt/etcd-directory.ts";

const TIMEOUT_MS = 1_000;
/** etcd's cluster version while its leader does not know the versions of all members. */
export const UNDECIDED_VERSION = "3.0.0";

/** Resolves to undefined if the member runs Kvorum or does not respond. */
async function fetchEtcdVersion(dialer: Dialer, { peerURLs }: Member): Promise<string | undefined> {
  for (const url of peerURLs) {
    try {
      const { body } = await callPeer(url, {
        dialer,
        method: "GET",
        path: PATHS.version,
        timeoutMs: TIMEOUT_MS,
      });
      const { etcdserver, kvorum } = JSON.parse(body.toString()) as {
        etcdserver?: string;
        kvorum?: string;
      };
      return kvorum === undefined ? etcdserver : undefined;
    } catch {
      // A member may be down during a rolling restart. The transport checks its version when it connects.
    }
  }
  return undefined;
}

/** Rejects with StartError if a member that responds runs an unsupported release of etcd. */
export async function checkPeers(
  dialer: Dialer,
  peers: readonly Member[],
  role: MigrationRole,
): Promise<void> {
  const versions = await Promise.all(peers.map((peer) => fetchEtcdVersion(dialer, peer)));
  for (const [position, { id, name }] of peers.entries()) {
    const version = versions[position];
    const problem = version && findEtcdVersionProblem(version, role);
    if (problem) throw new StartError(`member ${name || formatId(id)}: ${problem}`);
  }
}

/** Throws StartError. */
export function checkFlags(flags: MemberSettings["flags"], version: string | undefined): void {
  const problem = version && version !== UNDECIDED_VERSION && findEtcdMinorProblem(version);
  if (problem) throw new StartError(problem);
  for (const flag of ["auto-join", "read-replica"] as const) {
    if (flags[flag]) {
      throw new StartError(
        `--${flag} cannot be used until the migration from etcd is finalized: remove it`,
      );
    }
  }
  // Members check the limit when they apply a membership change, so they would disagree.
  if (getEtcdMinor(version) === 5 && flags["max-learners"] !== 1) {
    throw new StartError(
      "etcd 3.5 allows one learner: remove --max-learners until the migration is finalized",
    );
  }
}

/** Rejects with StartError if etcd's member must not be converted. */
export async function checkAdoption(
  { header, identity }: EtcdMember,
  flags: MemberSettings["flags"],
  dialer: Dialer,
): Promise<void> {
  checkFlags(flags, header.version);
  await checkPeers(
    dialer,
    header.members.filter(({ id }) => id !== identity.memberId),
    "voter",
  );
}
