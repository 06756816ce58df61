/** Summarizes the contents of a snapshot file and of a serving member, by separate code, so that they can be compared. */
import type { Client } from "@kvorum/client";
import {
  AlarmMember,
  AlarmType,
  Auth,
  KeyValue,
  Lease,
  Maintenance,
  Role,
  User,
} from "@kvorum/proto";
import { describeRole } from "../../store/auth/account-digests.ts";
import type { FileSystem } from "../../base/env/file-system.ts";
import { FileSource } from "../../base/env/random-access-source.ts";
import { decodeLease } from "../../store/lease/lease-record.ts";
import { toBuffer, bytesToKey } from "../../base/lib/bytes.ts";
import { crc32c } from "../../base/lib/crc32c.ts";
import { isTombstoneKey } from "../../store/mvcc/revision.ts";
import type { BucketEntry } from "../../store/snapshot-file/bolt/bucket-source.ts";
import { BUCKET_NAME } from "../../store/snapshot-file/buckets/names.ts";
import { readDescription } from "../../store/snapshot-file/offline/describe-snapshot.ts";
import { readHashKv } from "../../store/snapshot-file/offline/hash-kv.ts";
import { walkSnapshot } from "../../store/snapshot-file/offline/read-snapshot.ts";

const ALL_KEYS = Uint8Array.of(0);
const SETS = ["keys", "leases", "users", "roles"] as const;

/** The size and an order-independent checksum of a set. */
class SetChecksum {
  count = 0;
  sum = 0;

  add(crc: number): void {
    this.count++;
    this.sum = (this.sum + (crc >>> 0)) % 2 ** 52;
  }

  addTexts(...texts: readonly string[]): void {
    this.add(crc32c(Buffer.from(JSON.stringify(texts))));
  }
}

type Sets = Readonly<Record<(typeof SETS)[number], SetChecksum>>;

export interface Contents extends Sets {
  readonly revision: number;
  readonly compactRevision: number;
  /** The result of HashKV, which also covers the versions since the last compaction. */
  readonly hash: number;
  readonly isAuthEnabled: boolean;
}

function createSets(): Sets {
  return Object.fromEntries(SETS.map((name) => [name, new SetChecksum()])) as Sets;
}

export async function readSnapshotContents(
  fs: FileSystem,
  path: string,
  warn?: (message: string) => void,
): Promise<Contents> {
  const { hash, hashRevision: revision, compactRevision } = await readHashKv(fs, path, 0);
  const { isAuthEnabled } = await readDescription(fs, path);
  const sets = createSets();
  const live = new Map<string, number>();
  const visit = (bucket: string, { key, value }: BucketEntry): void => {
    // An empty record marks a raised revision.
    if (bucket === BUCKET_NAME.key && value.length > 0) {
      const pair = KeyValue.decode(value);
      if (isTombstoneKey(key)) live.delete(bytesToKey(pair.key));
      else live.set(bytesToKey(pair.key), crc32c(KeyValue.encode(pair)) | 0);
    } else if (
      bucket === BUCKET_NAME.alarm &&
      AlarmMember.decode(key).alarm === AlarmType.CORRUPT
    ) {
      warn?.("the cluster had a CORRUPT alarm, so its other members may have held other data");
    } else if (bucket === BUCKET_NAME.lease) {
      sets.leases.addTexts(String(decodeLease(value, 0).id));
    } else if (bucket === BUCKET_NAME.authUsers) {
      sets.users.addTexts(toBuffer(key).toString(), ...User.decode(value).roles.toSorted());
    } else if (bucket === BUCKET_NAME.authRoles) {
      const name = toBuffer(key).toString();
      sets.roles.addTexts(name, describeRole(name, Role.decode(value).keyPermission).grantsDigest);
    }
  };
  await using source = await FileSource.open(fs, path);
  await walkSnapshot(source, visit);
  for (const crc of live.values()) sets.keys.add(crc);
  return { ...sets, revision, compactRevision, hash, isAuthEnabled };
}

export async function readServedContents(client: Client): Promise<Contents> {
  const sets = createSets();
  for await (const { kvs } of client.kv.rangeStream({ key: ALL_KEYS, rangeEnd: ALL_KEYS })) {
    for (const pair of kvs) sets.keys.add(crc32c(KeyValue.encode(pair)));
  }
  for (const { ID } of (await client.call(Lease.leaseLeases, {})).leases) {
    sets.leases.addTexts(String(ID));
  }
  for (const name of (await client.call(Auth.userList, {})).users) {
    sets.users.addTexts(name, ...(await client.call(Auth.userGet, { name })).roles.toSorted());
  }
  for (const role of (await client.call(Auth.roleList, {})).roles) {
    const { perm } = await client.call(Auth.roleGet, { role });
    sets.roles.addTexts(role, describeRole(role, perm).grantsDigest);
  }
  const { hash, header, compactRevision } = await client.call(Maintenance.hashKV, {});
  const { enabled } = await client.call(Auth.authStatus, {});
  return {
    ...sets,
    revision: header?.revision ?? 0,
    compactRevision,
    hash,
    isAuthEnabled: enabled,
  };
}

/** Describes the first difference, as a property of `served`. */
export function findDifference(expected: Contents, served: Contents): string | undefined {
  if (served.revision !== expected.revision) {
    return `it has revision ${served.revision} instead of ${expected.revision}`;
  }
  for (const name of SETS) {
    const [{ count, sum }, wanted] = [served[name], expected[name]];
    if (count !== wanted.count) return `it has ${count} ${name} instead of ${wanted.count}`;
    if (sum !== wanted.sum) return `its ${name} have another checksum`;
  }
  if (served.isAuthEnabled !== expected.isAuthEnabled) return "it has another auth status";
  // Without a live key, HashKV also covers the versions that a compaction in progress has yet to delete.
  const isComparable = expected.keys.count > 0 || expected.compactRevision <= 0;
  return isComparable && served.hash !== expected.hash
    ? "its earlier revisions have another hash"
    : undefined;
}
