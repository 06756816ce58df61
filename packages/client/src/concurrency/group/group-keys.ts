/**
 * A group's keys are `<group>/<member>`, each attached to its member's lease, like the ephemeral keys of
 * clientv3's recipes. Keys without a lease or with further slashes are ignored, so groups can be nested.
 *
 * The version of the key `<group>/` is the last sequence number assigned. It never decreases, even after all
 * members have left.
 */
import {
  type KeyValue,
  prefixRange,
  type RangeInput,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  toText,
  unpooled,
} from "@kvorum/proto";

const NUMBER_DIGITS = 10;

export interface GroupMember {
  readonly name: string;
  readonly value: Uint8Array;
  /** The lease of the member's session. */
  readonly leaseId: bigint;
  /** The revision at which it joined. */
  readonly createRevision: number;
  /** The revision at which its value was last written. */
  readonly modRevision: number;
}

export function memberKey(prefix: Uint8Array, name: string): Uint8Array {
  return unpooled(prefix, name);
}

/** Throws a RangeError if the name is invalid. */
export function assertMemberName(name: string): void {
  if (name === "" || name.includes("/")) {
    throw new RangeError(
      `member name must be non-empty and contain no slash, got ${JSON.stringify(name)}`,
    );
  }
}

/** Formats a name like ZooKeeper's sequential nodes: "worker-0000000012". */
export function sequentialName(name: string, number: number): string {
  return `${name}-${String(number).padStart(NUMBER_DIGITS, "0")}`;
}

/** Requests all keys of the group, in the order in which they were created. */
export function groupRange(prefix: Uint8Array): RangeInput {
  return {
    ...prefixRange(prefix),
    sortTarget: RangeRequest_SortTarget.CREATE,
    sortOrder: RangeRequest_SortOrder.ASCEND,
  };
}

export function memberName(prefix: Uint8Array, key: Uint8Array): string {
  return toText(key.subarray(prefix.length));
}

/** Returns the member that a key represents, if any. */
export function toMember(prefix: Uint8Array, kv: KeyValue): GroupMember | undefined {
  const name = memberName(prefix, kv.key);
  if (name === "" || name.includes("/") || kv.lease === 0n) return undefined;
  const { value, lease: leaseId, createRevision, modRevision } = kv;
  return { name, value, leaseId, createRevision, modRevision };
}
