/** The metadata with which a cluster applies a write at most once. `docs/reference/write-ids.md` specifies it. */
import type { EtcdStatus } from "./error-codes.ts";
import { GrpcCode } from "./grpc-status.ts";

/** Request metadata: `POSITION.NONCE`, which is the same in every attempt of a write, or `POSITION_QUERY`. */
export const WRITE_ID_METADATA = "kvorum-write-id";

/** Requests `LOG_POSITION_METADATA` on any unary call. It shares the ID's key, so the response proves that IDs arrive. */
export const POSITION_QUERY = "?";

/** Response header: `EPOCH.INDEX`. A member also sends it in response to an ID whose position is getting old. */
export const LOG_POSITION_METADATA = "kvorum-log-position";

/** Trailer of an error, set to `true` if the error is the recorded result of the write, which no other attempt can change. */
export const WRITE_RECORDED_METADATA = "kvorum-write-recorded";

/**
 * The values of `CLUSTER_ID_METADATA` beside a write ID, whose epoch identifies the cluster. A member that does not
 * receive or support the ID refuses them with `clusterIdMismatch`, instead of applying the write without a record.
 */
export const FIRST_ATTEMPT_CLUSTER_ID = "first";
export const RESEND_CLUSTER_ID = "resend";

/** This attempt was not applied, and the cluster cannot tell whether another attempt with the same ID was. */
export const WRITE_ID_EXPIRED: EtcdStatus = {
  code: GrpcCode.Aborted,
  message: "kvorum: the write ID has expired, so this attempt was not applied",
};

/** The recorded result of a write that changed nothing, and whose response cannot be read again. Repeat it with a new ID. */
export const WRITE_HAD_NO_EFFECT: EtcdStatus = {
  code: GrpcCode.Aborted,
  message: "kvorum: the write changed nothing and its response is lost; repeat it with a new ID",
};

/** The start of the error of a write that was applied, but whose response cannot be read. */
export const WRITE_APPLIED = "kvorum: the write was applied";

const DEDUPLICATED_PATH =
  /^\/etcdserverpb\.(KV\/(Put|DeleteRange|Txn|Compact)|Lease\/Lease(Grant|Revoke)|Auth\/(User(Add|Delete|ChangePassword|GrantRole|RevokeRole)|Role(Add|Delete|GrantPermission|RevokePermission)))$/;

/** Reports whether the method takes a write ID. Another method would need a new metadata key, since the key is the proof. */
export function takesWriteId(path: string): boolean {
  return DEDUPLICATED_PATH.test(path);
}
