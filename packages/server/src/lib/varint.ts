/** Varints for the layers that may not import protobuf messages, such as `raft` and `storage`. */
export { readVarint, VARINT_BYTES_MAX, varintEnd, VarintReader, writeVarint } from "@kvorum/proto";
