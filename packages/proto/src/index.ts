/** The etcd v3 API: messages, services and errors, request builders, and helpers that the other packages share. */
export * from "./member-details.ts";
export * from "./pki-details.ts";
export * from "./cluster-settings.ts";
export * from "./contexts-file.ts";
export * from "./deprecated.ts";
export * from "./error-codes.ts";
export * from "./etcd-error.ts";
export * from "./gen/auth.ts";
export * from "./gen/backup.ts";
export * from "./gen/certificates.ts";
export * from "./gen/election.ts";
export * from "./gen/health.ts";
export * from "./gen/history.ts";
export * from "./gen/internal.ts";
export * from "./gen/invitation.ts";
export * from "./gen/kv.ts";
export * from "./gen/lock.ts";
export * from "./gen/membership.ts";
export * from "./gen/profile.ts";
export * from "./gen/restore.ts";
export * from "./gen/rpc.ts";
export * from "./gen/settings.ts";
export * from "./gen/traffic.ts";
export * from "./grpc-status.ts";
export * from "./looks-like-flag.ts";
export * from "./queue.ts";
export * from "./quorum.ts";
export * from "./requests/bytes.ts";
export * from "./requests/compare.ts";
export * from "./requests/key-range.ts";
// Resolves the clash with the generated `KeyRange` message, which has the same fields.
export type { KeyRange } from "./requests/key-range.ts";
export * from "./requests/request-input.ts";
export * from "./requests/request-op.ts";
export * from "./rescue-details.ts";
export * from "./storage-engines.ts";
export * from "./units.ts";
export * from "./with-scheme.ts";
export type { FieldInfo, FieldKind, MessageType, MethodDefinition } from "./wire/message-type.ts";
export {
  BinaryReader,
  DecodeError,
  decodeWith,
  EMPTY_BYTES,
  MESSAGE_DEPTH_MAX,
} from "./wire/reader.ts";
export * from "./wire/varint.ts";
export { BinaryWriter, encodeWith } from "./wire/writer.ts";
