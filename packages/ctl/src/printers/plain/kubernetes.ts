/**
 * Identifies objects that Kubernetes stores as protobuf. The format is `k8s\0` followed by a runtime.Unknown, which
 * holds the type and the object. The object's first field is its metadata. Custom resources are stored as JSON instead.
 */
import { EMPTY_BYTES, readFields, type WireFields } from "@kvorum/proto";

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

/** The last length-delimited occurrence wins. */
function getBytes(fields: WireFields, number: number): Buffer {
  return fields.get(number)?.findLast((value) => Buffer.isBuffer(value)) ?? EMPTY_BYTES;
}

export function parseKubernetesObject(value: Buffer): KubernetesObject | undefined {
  if (!value.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  try {
    const unknown = readFields(value.subarray(MAGIC.length), "skip");
    const type = readFields(getBytes(unknown, TYPE_META), "skip");
    const object = readFields(getBytes(unknown, OBJECT), "skip");
    const metadata = readFields(getBytes(object, METADATA), "skip");
    return {
      apiVersion: getBytes(type, API_VERSION).toString(),
      kind: getBytes(type, KIND).toString(),
      namespace: getBytes(metadata, NAMESPACE).toString(),
      name: getBytes(metadata, NAME).toString(),
      bytes: value.length,
    };
  } catch {
    return undefined; // The value has the magic prefix but is malformed.
  }
}
