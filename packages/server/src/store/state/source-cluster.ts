/**
 * A restore records the cluster that its backup came from, so that the members of that cluster can be recognized. The
 * record is in the `meta` bucket: Raft snapshots pass it to new members, and snapshot files and hashes omit it.
 */
import { decodeMember } from "../membership/member-codec.ts";
import { formatId } from "../membership/member.ts";
import { type Backend, readJson } from "../storage/backend.ts";
import { buckets } from "../storage/buckets.ts";
import { ClusterSettings, TRUST_RECORD_PREFIX } from "./cluster-settings.ts";

export const sourceClusterKey: Buffer = Buffer.from("sourceCluster");

/** The members' IDs are sent in a response header, and each URL may be dialed. */
const MEMBERS_MAX = 32;
const URLS_MAX = 4;

export interface SourceMember {
  /** In hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
}

export interface SourceCluster {
  readonly members: readonly SourceMember[];
  /** The fingerprints of the CAs that the members trusted for peers, if that cluster issued certificates. */
  readonly cas: readonly string[];
}

export const UNKNOWN_SOURCE: SourceCluster = { members: [], cas: [] };

/** Returns undefined unless the cluster was restored by 0.7.0 or later. */
export function readSourceCluster(backend: Pick<Backend, "get">): SourceCluster | undefined {
  return readJson(backend, buckets.meta, sourceClusterKey) as SourceCluster | undefined;
}

function write(backend: Pick<Backend, "put">, source: SourceCluster): void {
  backend.put(buckets.meta, sourceClusterKey, Buffer.from(JSON.stringify(source)));
}

/** `records` are the values of a snapshot file's `members` bucket. */
export function recordSourceMembers(store: Pick<Backend, "put">, records: readonly string[]): void {
  const members = records.slice(0, MEMBERS_MAX).flatMap((record) => {
    try {
      const { id, name, peerURLs } = decodeMember(record);
      return [{ id: formatId(id), name, peerURLs: peerURLs.slice(0, URLS_MAX) }];
    } catch {
      return []; // A malformed record must not make the backup unusable.
    }
  });
  write(store, { members, cas: [] });
}

/** Copies the CAs from the old members' trust records, which the new members will delete. */
export function recordSourceCas(backend: Backend): void {
  const cas = [...new ClusterSettings(backend).rawValues]
    .filter(([name]) => name.startsWith(TRUST_RECORD_PREFIX))
    .flatMap(([, text]) => (JSON.parse(text) as { trusted: { peer: string[] } }).trusted.peer);
  write(backend, { ...(readSourceCluster(backend) ?? UNKNOWN_SOURCE), cas: [...new Set(cas)] });
}
