/**
 * Identifies objects that Kubernetes stores as protobuf. The format is `k8s\0` followed by a runtime.Unknown, which
 * holds the type and the object. The object's first field is its metadata. Custom resources are stored as JSON instead.
 */
import { BinaryReader } from "@kvorum/proto";

export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  /** Empty for cluster-scoped objects. */
  readonly namespace: string;
  readonly name: string;
  readonly bytes: number;
}

const MAGIC = Buffer.from("k8s\0");
const TYPE_META = 1;
const OBJECT = 2;
const METADATA = 1;
const [API_VERSION, KIND] = [1, 2];
const [NAME, NAMESPACE] = [1, 3];
const WIRE_TYPE_LEN = 2;

/** Returns the length-delimited fields of a message by field number. The last occurrence wins. */
function decodeBytesFields(message: Uint8Array): ReadonlyMap<number, Buffer> {
  const fields = new Map<number, Buffer>();
  const reader = new BinaryReader(message);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if ((tag & 7) === WIRE_TYPE_LEN) fields.set(tag >>> 3, Buffer.from(reader.bytes()));
    else reader.skip(tag);
  }
  reader.expectEnd(message.length);
  return fields;
}

export function parseKubernetesObject(value: Buffer): KubernetesObject | undefined {
  if (!value.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  try {
    const unknown = decodeBytesFields(value.subarray(MAGIC.length));
    const type = decodeBytesFields(unknown.get(TYPE_META) ?? Buffer.alloc(0));
    const object = decodeBytesFields(unknown.get(OBJECT) ?? Buffer.alloc(0));
    const metadata = decodeBytesFields(object.get(METADATA) ?? Buffer.alloc(0));
    const getString = (from: ReadonlyMap<number, Buffer>, field: number): string =>
      from.get(field)?.toString("utf8") ?? "";
    return {
      apiVersion: getString(type, API_VERSION),
      kind: getString(type, KIND),
      namespace: getString(metadata, NAMESPACE),
      name: getString(metadata, NAME),
      bytes: value.length,
    };
  } catch {
    return undefined; // The value has the magic prefix but is malformed.
  }
}
