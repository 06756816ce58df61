/** Checks etcd's versions and this member's flags before it takes part in a migrating cluster. */
import { findEtcdConversionProblem, getConvertibleMinor } from "@kvorum/proto";
import { StartError } from "../../member/bootstrap/bootstrap.ts";
import type { ClusterMember } from "../../store/membership/member.ts";
import type { Dialer } from "../../member/peer/dialer.ts";
import { callPeer } from "../../member/peer/peer-client.ts";
import { PATHS } from "../../member/peer/protocol.ts";
import type { MemberSettings } from "../../member/member-options.ts";
import { readFile, tryStat } from "../../base/env/file-io.ts";
import type { FileSystem } from "../../base/env/file-system.ts";

/** Holds the reason why the member has stopped itself, so that a restart does not hide it. */
export const STOPPED_FILE = "etcd-mismatch";
/** etcd's cluster version while its leader does not know the versions of all members. */
export const UNDECIDED_VERSION = "3.0.0";

type Peer = Pick<ClusterMember, "name" | "peerURLs">;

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

/** Resolves to the peer's release, or to undefined if it runs Kvorum. Rejects with StartError. */
export async function fetchEtcdVersion(
  dialer: Dialer,
  peer: Peer,
  timeoutMs: number,
): Promise<string | undefined> {
  const { etcdserver, kvorum } = await fetchVersions(dialer, peer, timeoutMs);
  return kvorum ? undefined : etcdserver;
}

/** Rejects with StartError if `findProblem` objects to the etcd release of one of these running peers. */
export async function checkPeers(
  dialer: Dialer,
  peers: readonly Peer[],
  findProblem: (version: string) => string | undefined,
  timeoutMs: number,
): Promise<void> {
  const versions = await Promise.all(
    peers.map((peer) => fetchEtcdVersion(dialer, peer, timeoutMs)),
  );
  for (const [position, { name, peerURLs }] of peers.entries()) {
    const version = versions[position];
    const problem = version && findProblem(version);
    if (problem) throw new StartError(`member ${name || peerURLs.join(",")}: ${problem}`);
  }
}

/** `version` is the cluster's. Throws StartError. */
export function checkFlags(flags: MemberSettings["flags"], version: string | undefined): void {
  const minor = getConvertibleMinor(version);
  if (version && version !== UNDECIDED_VERSION && minor === undefined) {
    throw new StartError(findEtcdConversionProblem(version)!);
  }
  for (const flag of ["auto-join", "read-replica"] as const) {
    if (flags[flag]) {
      throw new StartError(
        `--${flag} cannot be used until the migration from etcd is finalized: remove it`,
      );
    }
  }
  // Members check the limit when they apply a membership change, so they would disagree.
  if (minor !== undefined && minor <= 5 && flags["max-learners"] !== 1) {
    throw new StartError(
      `etcd 3.${minor} allows one learner: remove --max-learners until the migration is finalized`,
    );
  }
}

/** A member that replays etcd's log from the start passes through the cluster's earlier versions. */
export function checkRestartFlags(
  flags: MemberSettings["flags"],
  version: string | undefined,
): void {
  checkFlags(flags, /^3\.[0-3]\./.test(version ?? "") ? undefined : version);
}

/** Rejects with StartError if the member has stopped because its data differed from etcd's. */
export async function checkNoMismatch(fs: FileSystem, dataDir: string): Promise<void> {
  const path = `${dataDir}/member/${STOPPED_FILE}`;
  if ((await tryStat(fs, path)) === undefined) return;
  const reason = Buffer.from(await readFile(fs, path));
  throw new StartError(reason.toString().trim());
}
