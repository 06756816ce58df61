/** Checks etcd's versions and this member's flags before it takes part in a migrating cluster. */
import {
  findEtcdMinorProblem,
  findEtcdVersionProblem,
  getEtcdMinor,
  type MigrationRole,
} from "@kvorum/proto";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import type { Member } from "../../membership/member.ts";
import type { Dialer } from "../../peer/dialer.ts";
import { callPeer } from "../../peer/peer-client.ts";
import { PATHS } from "../../peer/protocol.ts";
import type { MemberSettings } from "../../member/member-options.ts";
import { readFile, tryStat } from "../../env/file-io.ts";
import type { FileSystem } from "../../env/file-system.ts";

/** Holds the reason why the member has stopped itself, so that a restart does not hide it. */
export const STOPPED_FILE = "etcd-mismatch";
/** etcd's cluster version while its leader does not know the versions of all members. */
export const UNDECIDED_VERSION = "3.0.0";

type Peer = Pick<Member, "name" | "peerURLs">;

type Versions = Partial<Record<"etcdserver" | "etcdcluster" | "kvorum", string>>;

/** Rejects with StartError. */
export function fetchVersions(dialer: Dialer, peer: Peer, timeoutMs: number): Promise<Versions> {
  const fetch = async (url: string): Promise<Versions> => {
    const { body } = await callPeer(url, { dialer, method: "GET", path: PATHS.version, timeoutMs });
    return JSON.parse(body.toString()) as Versions;
  };
  return Promise.any(peer.peerURLs.map(fetch)).catch(() => {
    throw new StartError(`${peer.peerURLs.join(",")} did not report its version: try again`);
  });
}

/** Rejects with StartError unless each of these running peers reports a supported release. */
export async function checkPeers(
  dialer: Dialer,
  peers: readonly Peer[],
  role: MigrationRole,
  timeoutMs: number,
): Promise<void> {
  const versions = await Promise.all(peers.map((peer) => fetchVersions(dialer, peer, timeoutMs)));
  for (const [position, { name, peerURLs }] of peers.entries()) {
    const { etcdserver, kvorum } = versions[position]!;
    const problem = !kvorum && etcdserver && findEtcdVersionProblem(etcdserver, role);
    if (problem) throw new StartError(`member ${name || peerURLs.join(",")}: ${problem}`);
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

/** A member that replays etcd's log from the start passes through the cluster's earlier versions. */
export function checkRestartFlags(
  flags: MemberSettings["flags"],
  version: string | undefined,
): void {
  checkFlags(flags, /^3\.[0-4]\./.test(version ?? "") ? undefined : version);
}

/** Rejects with StartError if the member has stopped because its data differed from etcd's. */
export async function checkNoMismatch(fs: FileSystem, dataDir: string): Promise<void> {
  const path = `${dataDir}/member/${STOPPED_FILE}`;
  if ((await tryStat(fs, path)) === undefined) return;
  const reason = Buffer.from(await readFile(fs, path));
  throw new StartError(reason.toString().trim());
}
