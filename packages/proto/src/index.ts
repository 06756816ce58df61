/** The etcd v3 API: messages, services and errors, request builders, and helpers that the other packages share. */
export * from "./address.ts";
export * from "./attempt.ts";
export * from "./backoff.ts";
export * from "./member-details.ts";
export * from "./pipeline-window.ts";
export * from "./pki-details.ts";
export * from "./cluster-settings.ts";
export * from "./contexts-file.ts";
export * from "./error-class.ts";
export * from "./error-codes.ts";
export * from "./etcd-error.ts";
export * from "./failover-metadata.ts";
export * from "./write-id.ts";
export * from "./gen/index.ts";
export * from "./grpc-status.ts";
export * from "./looks-like-flag.ts";
export * from "./methods.ts";
export * from "./dry-run-summary.ts";
export * from "./migration-details.ts";
export * from "./queue.ts";
export * from "./quorum.ts";
export { isBytes, isError, isPromise } from "./realm.ts";
export * from "./requests/bytes.ts";
export * from "./requests/compare.ts";
export * from "./requests/is-mutation.ts";
export * from "./requests/key-range.ts";
// Resolves the clash with the generated `KeyRange` message, which has the same fields.
export type { KeyRange } from "./requests/key-range.ts";
export * from "./requests/request-input.ts";
export * from "./requests/request-op.ts";
export * from "./rescue-details.ts";
export * from "./restore-revision.ts";
export * from "./restore-term.ts";
export * from "./roll-lock.ts";
export * from "./snapshot-provenance.ts";
export * from "./storage-engines.ts";
export * from "./units.ts";
export * from "./with-scheme.ts";
export { type ExactInt64, getExact, setExact } from "./wire/exact-int64.ts";
export { readFields, type WireFields, type WireValue } from "./wire/fields.ts";
export type {
  ApiMethod,
  FieldInfo,
  FieldKind,
  MessageType,
  MethodDefinition,
  MethodOptions,
} from "./wire/message-type.ts";
export { getRestorePoint, type RestorePoint, setRestorePoint } from "./wire/restore-point.ts";
export {
  BinaryReader,
  DecodeError,
  decodeWith,
  EMPTY_BYTES,
  MESSAGE_DEPTH_MAX,
} from "./wire/reader.ts";
export * from "./wire/varint.ts";
export { BinaryWriter, encodeWith } from "./wire/writer.ts";
export * from "./url-password.ts";
export * from "./purge.ts";
