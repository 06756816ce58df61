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
const WIRE_BYTES = 2;

/** Returns the length-delimited fields of a message by field number. The last occurrence wins. */
function parts(message: Uint8Array): ReadonlyMap<number, Buffer> {
  const found = new Map<number, Buffer>();
  const reader = new BinaryReader(message);
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if ((tag & 7) === WIRE_BYTES) found.set(tag >>> 3, Buffer.from(reader.bytes()));
    else reader.skip(tag);
  }
  reader.expectEnd(message.length);
  return found;
}

export function kubernetesObject(value: Buffer): KubernetesObject | undefined {
  if (!value.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  try {
    const unknown = parts(value.subarray(MAGIC.length));
    const type = parts(unknown.get(TYPE_META) ?? Buffer.alloc(0));
    const object = parts(unknown.get(OBJECT) ?? Buffer.alloc(0));
    const metadata = parts(object.get(METADATA) ?? Buffer.alloc(0));
    const text = (from: ReadonlyMap<number, Buffer>, field: number): string =>
      from.get(field)?.toString("utf8") ?? "";
    return {
      apiVersion: text(type, API_VERSION),
      kind: text(type, KIND),
      namespace: text(metadata, NAMESPACE),
      name: text(metadata, NAME),
      bytes: value.length,
    };
  } catch {
    return undefined; // The value has the magic prefix but is malformed.
  }
}
