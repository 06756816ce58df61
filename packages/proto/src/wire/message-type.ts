import type { BinaryReader } from "./reader.ts";
import type { BinaryWriter } from "./writer.ts";

/**
 * The codec and the schema of one message type. Every value made by `create`, `read` or `decode` has all
 * its fields in one fixed order, so that V8 sees one shape.
 */
export interface MessageType<T> {
  /** The full name, such as "etcdserverpb.PutRequest". */
  readonly typeName: string;
  /** A message with the given fields; the others have their default values. */
  create(this: void, init?: Partial<T>): T;
  /** Appends the fields of `message` in field-number order, omitting default values. */
  write(this: void, message: T, writer: BinaryWriter): void;
  /**
   * Reads a message that ends at position `end`. Merges into `target` if given, as protobuf requires when a message
   * field occurs twice. Throws DecodeError.
   */
  read(this: void, reader: BinaryReader, end: number, target?: T): T;
  /** The message's bytes in a buffer that the caller owns. */
  encode(this: void, message: T): Buffer;
  /**
   * Fields of type `bytes` are views into the input, so they are valid only until its memory is reused. Throws
   * DecodeError.
   */
  decode(this: void, bytes: Uint8Array): T;
  /** The schema, for generic code such as JSON conversion, printers and tests. */
  fields(this: void): readonly FieldInfo[];
}

export type FieldKind =
  "bool" | "bytes" | "enum" | "int32" | "int64" | "message" | "string" | "uint32" | "uint64";

export interface FieldInfo {
  /** The name in the .proto file, such as "create_revision". */
  readonly name: string;
  /** The property name on the message object, such as "createRevision". */
  readonly localName: string;
  readonly number: number;
  readonly kind: FieldKind;
  readonly repeated: boolean;
  /** Set for 64-bit integers that are bigints. */
  readonly bigint: boolean;
  /** Name of the oneof the field belongs to. */
  readonly oneof: string | undefined;
  /** For kind "message". */
  readonly messageType: MessageType<unknown> | undefined;
  /** For kind "enum": names to numbers. */
  readonly enumType: Readonly<Record<string, number>> | undefined;
}

export interface MethodDefinition<Request, Response> {
  /** The HTTP/2 `:path`, such as "/etcdserverpb.KV/Range". */
  readonly path: string;
  /** For example "etcdserverpb.KV". */
  readonly service: string;
  /** For example "Range". */
  readonly name: string;
  readonly requestType: MessageType<Request>;
  readonly responseType: MessageType<Response>;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  /** Absent from a definition that was written by hand. */
  readonly options?: MethodOptions;
}

/** A generated method definition. */
export interface ApiMethod<Request = unknown, Response = unknown>
  extends MethodDefinition<Request, Response> {
  readonly options: MethodOptions;
}

/** The options of an RPC in its .proto file, with their defaults filled in. options.proto documents them. */
export interface MethodOptions {
  readonly idempotency: "unknown" | "no-side-effects" | "idempotent";
  /** The paths of the JSON gateway. */
  readonly routes: readonly string[];
  readonly traffic: "admin" | "read" | "write" | "watch" | "grant" | "renewal" | "login" | "health";
  readonly audit: {
    readonly category: "admin" | "access" | "login";
    readonly name: string;
    readonly hasSecrets: boolean;
    readonly isInvited: boolean;
  };
  readonly isOnLearner: boolean;
}
