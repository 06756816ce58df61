/** The types of key that certificates are issued with and for. */
import { generateKeyPair, type KeyObject } from "node:crypto";
import { promisify } from "node:util";

export const SUPPORTED_KEY_TYPES = "ECDSA (P-256, P-384 or P-521), RSA or Ed25519";

export interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

type Hash = "sha256" | "sha384" | "sha512";

export type SignatureScheme =
  | { readonly type: "ed25519"; readonly hash?: undefined }
  | { readonly type: "ec"; readonly hash: Hash }
  | { readonly type: "rsa"; readonly hash: "sha256" }
  | {
      readonly type: "rsa-pss";
      readonly hash: Hash;
      readonly maskHash: Hash | "sha1";
      readonly saltLength: number;
    };

const HASH_BYTES = { sha256: 32, sha384: 48, sha512: 64 } as const;
const CURVE_HASHES: Readonly<Record<string, Hash>> = {
  prime256v1: "sha256",
  secp384r1: "sha384",
  secp521r1: "sha512",
};

function isHash(name: string): name is Hash {
  return Object.hasOwn(HASH_BYTES, name);
}

/** Returns how a key signs, or undefined if TLS libraries would not accept its signatures. */
export function getSignatureScheme(key: KeyObject): SignatureScheme | undefined {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details = {} } = key;
  if (type === "ed25519") return { type };
  if (type === "rsa") return { type, hash: "sha256" };
  if (type === "ec") {
    const hash = CURVE_HASHES[details.namedCurve ?? ""];
    return hash === undefined ? undefined : { type, hash };
  }
  if (type !== "rsa-pss") return undefined;
  // An RSA-PSS key may prescribe both hashes and a minimum salt length.
  const { hashAlgorithm: hash = "sha256", mgf1HashAlgorithm: maskHash = hash } = details;
  if (!isHash(hash) || !(isHash(maskHash) || maskHash === "sha1")) return undefined;
  return { type, hash, maskHash, saltLength: Math.max(details.saltLength ?? 0, HASH_BYTES[hash]) };
}

/** Names a key's type for an error message, such as `ec secp256k1` or `rsa 1024`. */
export function describeKey({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): string {
  const { namedCurve, modulusLength, hashAlgorithm } = asymmetricKeyDetails ?? {};
  return [asymmetricKeyType, namedCurve, modulusLength, hashAlgorithm].filter(Boolean).join(" ");
}

/** Creates a P-256 key pair. */
export function createKeyPair(): Promise<KeyPair> {
  return promisify(generateKeyPair)("ec", { namedCurve: "P-256" });
}
