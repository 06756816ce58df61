/**
 * Verifies a certificate chain as Go's crypto/x509 does, and so as etcd and etcdctl do. OpenSSL accepts some chains that
 * Go rejects, and rejects others that Go accepts. docs/reference/tls.md lists where these rules differ from Go's.
 */
import { attempt } from "../attempt.ts";
import { Certificate, Oid, Tag } from "./certificate.ts";
import { findForbiddenName, getSubtrees, isKnownName, lacksRequiredPolicy } from "./constraints.ts";

/** Bounds the work that one peer can cause. */
const INTERMEDIATES_MAX = 16;
const RSA_BITS_MIN = 2048;
const CURVES = ["secp224r1", "prime256v1", "secp384r1", "secp521r1"];
const USAGES = { server: "2b06010505070301", client: "2b06010505070302" };
const ANY_USAGE = "551d2500";
const KEY_CERT_SIGN = 0x04;
const DATE_LENGTH = "2026-12-01".length;

/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, Ed25519, and ML-DSA. */
const STRONG_SIGNATURE =
  /^(?:2a864886f70d01010[bcd]|2a8648ce3d04030[234]|2b6570|60864801650304031[123])$/;
const RSA_PSS = "2a864886f70d01010a";
/** The parameters of RSA-PSS with one of these hashes. Go also needs it for the mask, and its length for the salt. */
const PSS_HASH = /^a0.{10}60864801650304020[123]/;
const GO_PSS =
  /(60864801650304020)(?:1.*\1[1].*a203020120|2.*\1[2].*a203020130|3.*\1[3].*a203020140)$/;
const NEVER_CRITICAL: string[] = [Oid.subjectKeyId, Oid.authorityKeyId, Oid.authorityInfoAccess];

interface ChainRequirements {
  /** In DER. Each is a trust anchor, even an intermediate CA or a leaf. */
  readonly trusted: readonly Buffer[];
  readonly usage: keyof typeof USAGES;
  readonly nowMs: number;
}

/** A chain starts with the leaf. */
type Chain = readonly Certificate[];

/** The codes are OpenSSL's, which Node.js reports on its own errors. */
function failure(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

function describe(link: Certificate, depth: number): string {
  return depth === 0 ? "certificate" : `CA certificate ${link.name}`;
}

const formatDate = (ms: number): string => new Date(ms).toISOString().slice(0, DATE_LENGTH);

/**
 * Returns the reason to reject the certificates that a peer has sent, in DER and with its own first. Does not check host
 * names or revocation. Never throws.
 */
export function verifyChain(
  presented: readonly Buffer[],
  requirements: ChainRequirements,
): Error | undefined {
  try {
    const links = presented.slice(0, INTERMEDIATES_MAX + 1).map((raw) => new Certificate(raw));
    const [leaf, ...intermediates] = links as [Certificate, ...Certificate[]];
    const { trusted } = requirements;
    if (trusted.some((raw) => raw.equals(leaf.x509.raw))) return checkChain([leaf], requirements);
    let first: Error | undefined;
    for (const chain of buildChains([leaf], {
      intermediates,
      trusted,
      budget: INTERMEDIATES_MAX,
    })) {
      const error = checkChain(chain, requirements);
      if (error === undefined) return undefined;
      first ??= error;
    }
    return first ?? explainUnknownCa(leaf, trusted);
  } catch {
    return failure("CERT_REJECTED", "certificate is missing or malformed; reissue it");
  }
}

function explainUnknownCa({ x509, issuer }: Certificate, trusted: readonly Buffer[]): Error {
  const name = /^CN=(.*)/m.exec(x509.issuer ?? "")?.[1] ?? "unnamed";
  const isRenamed = (raw: Buffer): boolean => {
    const ca = new Certificate(raw);
    return (
      !ca.subject.equals(issuer) && x509.checkIssued(ca.x509) && x509.verify(ca.x509.publicKey)
    );
  };
  // OpenSSL ignores the case and the string type of a name.
  if (trusted.some((raw) => raw.includes(name) && attempt(() => isRenamed(raw)))) {
    const text = `certificate encodes the name of its CA "${name}" differently than the CA; reissue it`;
    return failure("CERT_REJECTED", text);
  }
  const text = `certificate is signed by untrusted CA "${name}"`;
  return failure("UNABLE_TO_GET_ISSUER_CERT_LOCALLY", text);
}

interface Search {
  readonly intermediates: Chain;
  readonly trusted: readonly Buffer[];
  /** How many more intermediates may be tried. */
  budget: number;
}

/** Yields each path of valid signatures to a trust anchor. Key identifiers are ignored. */
function* buildChains(chain: Chain, search: Search): Generator<Chain> {
  const { issuer, x509 } = chain.at(-1)!;
  const isCandidate = (ca: Certificate): boolean =>
    ca.subject.equals(issuer) && !chain.some((link) => isSameEntity(link, ca));
  // Parsing all the CAs of a host would take tens of milliseconds.
  for (const raw of search.trusted.filter((one) => one.includes(issuer))) {
    const ca = attempt(() => new Certificate(raw));
    if (ca && isCandidate(ca) && attempt(() => x509.verify(ca.x509.publicKey)))
      yield [...chain, ca];
  }
  for (const ca of search.intermediates.filter(isCandidate)) {
    if (search.budget-- <= 0) return;
    if (attempt(() => x509.verify(ca.x509.publicKey))) yield* buildChains([...chain, ca], search);
  }
}

function isSameEntity(a: Certificate, b: Certificate): boolean {
  const hasSameNames = a.x509.subjectAltName === b.x509.subjectAltName;
  return a.subject.equals(b.subject) && a.key.equals(b.key) && hasSameNames;
}

function checkChain(chain: Chain, { usage, nowMs }: ChainRequirements): Error | undefined {
  for (const [depth, link] of chain.entries()) {
    const fault =
      findEncodingFault(link) ??
      findKeyFault(link, depth) ??
      findSignatureFault(link, chain[depth + 1]) ??
      findUsageFault(link, usage) ??
      (depth > 0 ? findCaFault(chain, depth) : undefined);
    if (fault !== undefined) return failure("CERT_REJECTED", `${describe(link, depth)} ${fault}`);
  }
  if (lacksRequiredPolicy(chain.slice(0, -1))) {
    return failure("CERT_REJECTED", "certificate lacks a policy that its CA requires; reissue it");
  }
  for (const [depth, link] of chain.entries()) {
    const [start, end] = [Date.parse(link.x509.validFrom), Date.parse(link.x509.validTo)];
    if (nowMs < start) {
      const dates = `${formatDate(start)}; the local date is ${formatDate(nowMs)}`;
      return failure("CERT_NOT_YET_VALID", `${describe(link, depth)} is not valid before ${dates}`);
    }
    // An invalid date makes `formatDate` throw.
    if (!(start <= nowMs && nowMs <= end)) {
      return failure("CERT_HAS_EXPIRED", `${describe(link, depth)} expired on ${formatDate(end)}`);
    }
  }
  return undefined;
}

function findEncodingFault(link: Certificate): string | undefined {
  const { extensions } = link;
  if (link.isSerialNegative) return "has a negative serial number; reissue it";
  if (new Set(extensions.map(({ id }) => id)).size < extensions.length) {
    return "has an extension twice; reissue it";
  }
  const critical = extensions.filter(({ isCritical }) => isCritical).map(({ id }) => id);
  if (critical.includes(Oid.nameConstraints) && !getSubtrees(link).every(isKnownName)) {
    return "has a critical name constraint other than DNS, IP, URI or email; reissue it without one";
  }
  const isSupported = (id: string): boolean =>
    id === Oid.subjectAltName
      ? link.list(id).some(isKnownName)
      : Object.values<string>(Oid).includes(id) && !NEVER_CRITICAL.includes(id);
  if (critical.every(isSupported)) return undefined;
  return "has an unsupported critical extension; reissue it without one";
}

function findKeyFault({ x509, keyAlgorithm }: Certificate, depth: number): string | undefined {
  const { asymmetricKeyType: type = "", asymmetricKeyDetails: details } = x509.publicKey;
  const { modulusLength = 0, namedCurve = "" } = details ?? {};
  // Go does not support a CA with an RSA-PSS key, but a cluster can issue its certificates with one.
  if (type === "rsa" || (type === "rsa-pss" && depth > 0)) {
    if (modulusLength >= RSA_BITS_MIN) return undefined;
    return `has an RSA key of ${modulusLength} bits; reissue it with a key of at least ${RSA_BITS_MIN} bits`;
  }
  const isNamedCurve = CURVES.includes(namedCurve) && keyAlgorithm[1]?.tag === Tag.oid;
  if (isNamedCurve || type === "ed25519" || type.startsWith("ml-dsa")) return undefined;
  return `has an unsupported key (${namedCurve || type}); reissue it with RSA, Ed25519 or a named NIST curve`;
}

/** A trust anchor has no `issuer`, and its own signature does not matter. */
function findSignatureFault(link: Certificate, issuer?: Certificate): string | undefined {
  const [id = "", options = ""] = link.signatureAlgorithm.map((one) => one.content.toString("hex"));
  if (issuer === undefined || STRONG_SIGNATURE.test(id)) return undefined;
  if (id !== RSA_PSS || !PSS_HASH.test(options)) {
    return "is signed with SHA-1 or another insecure or unsupported algorithm; reissue it with SHA-256";
  }
  if (GO_PSS.test(options) || issuer.x509.publicKey.asymmetricKeyType === "rsa-pss")
    return undefined;
  return "has an unsupported RSA-PSS signature; reissue it with a salt as long as the hash";
}

function findUsageFault(link: Certificate, usage: keyof typeof USAGES): string | undefined {
  const usages = link.list(Oid.extendedKeyUsage).map(({ content }) => content.toString("hex"));
  if (usages.length === 0 || usages.includes(USAGES[usage]) || usages.includes(ANY_USAGE)) {
    return undefined;
  }
  return `is not for ${usage}s; reissue it with the extended key usage ${usage}Auth`;
}

function findCaFault(chain: Chain, depth: number): string | undefined {
  const ca = chain[depth]!;
  const constraint = (type: number) =>
    ca.list(Oid.basicConstraints).find(({ tag }) => tag === type)?.content;
  // A root of version 1 cannot have extensions.
  const isCa = ca.isVersion3 ? constraint(Tag.boolean)?.[0] : depth === chain.length - 1;
  if (!isCa) return "is not marked as a CA; reissue it with the basic constraint CA:TRUE";
  const [, usages = 0, moreUsages = 0] = ca.get(Oid.keyUsage) ?? [];
  if (usages + moreUsages !== 0 && (usages & KEY_CERT_SIGN) === 0) {
    return "may not sign certificates; reissue it with the key usage keyCertSign";
  }
  const pathLength = constraint(Tag.integer);
  if (pathLength !== undefined && depth - 1 > pathLength.readIntBE(0, pathLength.length)) {
    return "has too many intermediate CAs below it; reissue it with a greater path length";
  }
  const names = chain.slice(0, depth).map((link) => findForbiddenName(link, ca));
  const name = names.find(Boolean);
  return name && `has name constraints that forbid ${name}; issue a certificate without that name`;
}
