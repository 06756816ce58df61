/** Recognizes the values that kube-apiserver stores, and leaves all others alone. */
import { BinaryReader, DecodeError, readFields, toBuffer } from "@kvorum/proto";
import { CBOR_PREFIX, decodeCbor } from "./cbor.ts";
import { decodeJson } from "./json.ts";
import type { ProtobufDecoder } from "./protobuf.ts";
import { getMap, getString, sortedMap, type Tree, type TreeMap } from "./tree.ts";
import { bytesField } from "./wire-fields.ts";

export type StoredObject =
  | { readonly form: "object"; readonly object: TreeMap }
  | { readonly form: "encrypted"; readonly provider: string; readonly keyName: string }
  | { readonly form: "undecodable"; readonly reason: string; readonly mayBeSecret: boolean };

interface TypeMeta {
  readonly apiVersion: string;
  readonly kind: string;
}

const PROTOBUF_PREFIX = Buffer.from("k8s\0");
/** The fields of runtime.Unknown, which follows the prefix. */
const [TYPE_META_TAG, RAW, CONTENT_ENCODING, CONTENT_TYPE] = [0x0a, 2, 3, 4];
const API_VERSION = /^(?:[a-z\d.-]+\/)?[a-z][a-z\d-]*$/;
const KIND = /^[A-Za-z][A-Za-z\d-]*$/;
const ENCRYPTED = /^k8s:enc:(aescbc|aesgcm|secretbox|kms):v\d+:([^:]*):/;
const HEAD_BYTES = 512;
/** Matches under any `--etcd-prefix`. */
const SECRET_KEY = /\/secrets\/[^/]+\/[^/]+$/;
const DEFAULT_PREFIX = "/registry/";
/** Finds the kind in JSON or CBOR that cannot be parsed. */
const SECRET_KIND = /"kind"\s*:\s*"Secret"|[Dd]kind[Ff]Secret/;

const startsWith = (value: Buffer, prefix: Buffer): boolean =>
  value.subarray(0, prefix.length).equals(prefix);

const isValidType = ({ apiVersion, kind }: TypeMeta): boolean =>
  API_VERSION.test(apiVersion) && KIND.test(kind);

/** Custom resources named Secret have a group, and are ordinary objects. */
const isSecretType = ({ apiVersion, kind }: TypeMeta): boolean =>
  (kind === "Secret" || kind === "SecretList") && !apiVersion.includes("/");

const typeOf = (tree: Tree): TypeMeta => ({
  apiVersion: getString(tree, "apiVersion"),
  kind: getString(tree, "kind"),
});

export const isSecret = (object: TreeMap): boolean => isSecretType(typeOf(object));

function undecodable(error: unknown, { mayBeSecret = false } = {}): StoredObject {
  // A RangeError comes from a regular expression or a string that exceeds the engine's limits.
  if (!(error instanceof DecodeError || error instanceof RangeError)) throw error;
  return { form: "undecodable", reason: error.message, mayBeSecret };
}

/** Reads only the first field, so that a truncated object still has a type. */
function readTypeMeta(envelope: Buffer): TypeMeta | undefined {
  try {
    const reader = new BinaryReader(envelope);
    if (reader.tag() !== TYPE_META_TAG) return undefined;
    const fields = readFields(reader.bytes());
    const [apiVersion = "", kind = ""] = [1, 2].map((n) => bytesField(fields, n).toString());
    return isValidType({ apiVersion, kind }) ? { apiVersion, kind } : undefined;
  } catch {
    return undefined;
  }
}

function decodeEnvelope(envelope: Buffer, type: TypeMeta, protobuf: ProtobufDecoder): TreeMap {
  const fields = readFields(envelope);
  if (!fields.has(RAW)) throw new DecodeError("it ends after its type");
  if (bytesField(fields, CONTENT_ENCODING).length > 0) {
    throw new DecodeError("unsupported content encoding");
  }
  const raw = bytesField(fields, RAW);
  const isJson = bytesField(fields, CONTENT_TYPE).toString() === "application/json";
  const object = isJson ? decodeJson(raw) : protobuf.decode(type.apiVersion, type.kind, raw);
  if (!(object instanceof Map)) throw new DecodeError("it is not an object");
  return sortedMap([...object, ...Object.entries(type)]);
}

function readProtobuf(
  key: string,
  value: Buffer,
  protobuf: ProtobufDecoder,
): StoredObject | undefined {
  const envelope = value.subarray(PROTOBUF_PREFIX.length);
  const type = readTypeMeta(envelope);
  const isSecretKey = SECRET_KEY.test(key);
  if (type === undefined) {
    return isSecretKey
      ? undecodable(new DecodeError("it has no valid type"), { mayBeSecret: true })
      : undefined;
  }
  try {
    return { form: "object", object: decodeEnvelope(envelope, type, protobuf) };
  } catch (error) {
    return undecodable(error, { mayBeSecret: isSecretKey || isSecretType(type) });
  }
}

/**
 * Applications store manifests too. Outside the default prefix, an object therefore needs the UID that kube-apiserver
 * assigns, unless it is a Secret.
 */
function isStoredObject(key: string, tree: Tree): tree is TreeMap {
  const [type, metadata] = [typeOf(tree), getMap(tree, "metadata")];
  if (!isValidType(type)) return false;
  if (isSecretType(type)) return true;
  if (metadata === undefined) return false;
  return key.startsWith(DEFAULT_PREFIX) || getString(metadata, "uid") !== "";
}

function readDocument(
  key: string,
  value: Buffer,
  { isCbor = false } = {},
): StoredObject | undefined {
  const isInRegistry = key.startsWith(DEFAULT_PREFIX);
  // Most JSON values are not objects of Kubernetes, and need not be parsed.
  if (!isCbor && !isInRegistry && !value.includes('"apiVersion"')) return undefined;
  try {
    const tree = (isCbor ? decodeCbor : decodeJson)(value);
    if (isStoredObject(key, tree)) return { form: "object", object: tree };
    if (!isInRegistry || !SECRET_KEY.test(key)) return undefined;
    throw new DecodeError("it has no valid type");
  } catch (error) {
    const mayBeSecret = SECRET_KEY.test(key) || SECRET_KIND.test(value.toString("latin1"));
    const isObject = mayBeSecret || (isInRegistry && (isCbor || value.includes('"apiVersion"')));
    return isObject ? undecodable(error, { mayBeSecret }) : undefined;
  }
}

/** Returns undefined for a value that is not Kubernetes'. */
export function readStoredObject(
  keyBytes: Uint8Array,
  valueBytes: Uint8Array,
  protobuf: ProtobufDecoder,
): StoredObject | undefined {
  const [key, value] = [toBuffer(keyBytes).toString("utf8"), toBuffer(valueBytes)];
  if (startsWith(value, PROTOBUF_PREFIX)) return readProtobuf(key, value, protobuf);
  if (startsWith(value, CBOR_PREFIX)) return readDocument(key, value, { isCbor: true });
  const head = value.toString("utf8", 0, HEAD_BYTES);
  if (/^\s*\{/.test(head)) return readDocument(key, value);
  const [, provider, keyName = ""] = ENCRYPTED.exec(head) ?? [];
  if (provider !== undefined) return { form: "encrypted", provider, keyName };
  const isDamagedSecret =
    key.startsWith(DEFAULT_PREFIX) && SECRET_KEY.test(key) && value.includes(0);
  return isDamagedSecret
    ? undecodable(new DecodeError("unknown format"), { mayBeSecret: true })
    : undefined;
}

/** Recognizes an unencrypted Secret without decoding it. */
export function isStoredSecret(bytes: Uint8Array): boolean {
  const value = toBuffer(bytes);
  if (!startsWith(value, PROTOBUF_PREFIX)) {
    if (!value.includes("Secret")) return false;
    const stored = readDocument("", value, { isCbor: startsWith(value, CBOR_PREFIX) });
    return stored !== undefined && (stored.form !== "object" || isSecret(stored.object));
  }
  const type = readTypeMeta(value.subarray(PROTOBUF_PREFIX.length));
  return type !== undefined && isSecretType(type);
}
