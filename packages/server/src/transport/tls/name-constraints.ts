/**
 * Name constraints (RFC 5280, section 4.2.1.10), as both OpenSSL and Go enforce them. Import this module dynamically.
 * Issued certificates have no email address, so those constraints never apply.
 */
import type { X509Certificate } from "node:crypto";
import { BlockList, isIP } from "node:net";
import { domainToASCII } from "node:url";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import { describeCa } from "./ca-chain.ts";
import { toCertificateHost } from "./certificate-names.ts";

/** OpenSSL applies DNS constraints to a common name of this form if the certificate has no DNS name. */
const DOTTED_NAME = /^\w(?:[\w-]*\w)?(?:\.\w(?:[\w-]*\w)?)+$/;

interface Constraints {
  readonly permitted: readonly asn1.GeneralName[];
  readonly excluded: readonly asn1.GeneralName[];
  readonly isCritical: boolean;
}

export interface ConstrainedNames {
  readonly hosts: readonly string[];
  readonly commonName?: string;
}

function readConstraints({ raw }: X509Certificate): Constraints | undefined {
  const { extensions } = AsnConvert.parse(raw, asn1.Certificate).tbsCertificate;
  const extension = extensions?.find(({ extnID }) => extnID === asn1.id_ce_nameConstraints);
  if (extension === undefined) return undefined;
  const parsed = AsnConvert.parse(extension.extnValue, asn1.NameConstraints);
  return {
    permitted: Array.from(parsed.permittedSubtrees ?? [], ({ base }) => base),
    excluded: Array.from(parsed.excludedSubtrees ?? [], ({ base }) => base),
    isCritical: extension.critical,
  };
}

function isInDomain(name: string, constraint: string): boolean {
  const domain = constraint.toLowerCase();
  if (domain === "" || domain.startsWith(".")) return name.endsWith(domain);
  return name === domain || name.endsWith(`.${domain}`);
}

/** A range never contains an address of the other family. */
function isInRange(address: string, range: string): boolean {
  const [network = "", bits] = range.split("/");
  if (isIP(network) !== isIP(address)) return false;
  const family = isIP(address) === 4 ? "ipv4" : "ipv6";
  const list = new BlockList();
  list.addSubnet(network, Number(bits), family);
  return list.check(address, family);
}

function findHostViolation(
  given: string,
  { permitted, excluded }: Constraints,
): string | undefined {
  const bare = toCertificateHost(given);
  const isAddress = isIP(bare) !== 0;
  const host = isAddress ? bare : domainToASCII(bare) || bare;
  const subtrees = (names: readonly asn1.GeneralName[]): string[] =>
    names.flatMap((name) => (isAddress ? name.iPAddress : name.dNSName) ?? []);
  const contains = (subtree: string): boolean =>
    (isAddress ? isInRange : isInDomain)(host, subtree);
  // A wildcard would be valid for an excluded name below it.
  const isCovered = (subtree: string): boolean =>
    host === subtree.toLowerCase().replace(/^[^.]+/, "*");
  const exclusion = subtrees(excluded).find((subtree) => contains(subtree) || isCovered(subtree));
  if (exclusion !== undefined) return `exclude ${given} (${exclusion || "all DNS names"})`;
  const allowed = subtrees(permitted);
  if (allowed.length === 0 || allowed.some(contains)) return undefined;
  return `do not permit ${given} (only ${allowed.join(", ")})`;
}

function findViolation(
  { hosts, commonName = "" }: ConstrainedNames,
  constraints: Constraints,
): string | undefined {
  if (constraints.permitted.some((name) => name.directoryName !== undefined)) {
    return "require a directory name, but the cluster's certificates have only a common name";
  }
  const isHostName = DOTTED_NAME.test(commonName) && hosts.every((host) => isIP(host) !== 0);
  const asName = isHostName && isIP(commonName) === 0 ? [commonName] : [];
  return [...hosts, ...asName].map((host) => findHostViolation(host, constraints)).find(Boolean);
}

/** Returns why one of the CAs forbids a certificate with these names, or undefined if none does. */
export function findConstraintViolation(
  cas: readonly X509Certificate[],
  names: ConstrainedNames,
): string | undefined {
  for (const ca of cas) {
    const constraints = readConstraints(ca);
    const violation = constraints && findViolation(names, constraints);
    if (violation !== undefined) return `the name constraints of ${describeCa(ca)} ${violation}`;
  }
  return undefined;
}

/** Go supports only four kinds of constraints, and rejects a chain with a critical one of another kind. */
export function hasConstraintUnknownToGo(ca: X509Certificate): boolean {
  const { permitted = [], excluded = [], isCritical = false } = readConstraints(ca) ?? {};
  const isUnknown = (name: asn1.GeneralName): boolean =>
    (name.dNSName ?? name.iPAddress ?? name.rfc822Name ?? name.uniformResourceIdentifier) ===
    undefined;
  return isCritical && [...permitted, ...excluded].some(isUnknown);
}
