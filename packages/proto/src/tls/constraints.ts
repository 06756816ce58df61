/** The limits that a CA sets for the certificates below it (RFC 5280, section 6.1), as Go enforces them. */
import { isIP } from "node:net";
import { type Element, split } from "../go/der.ts";
import { type Certificate, Oid } from "./certificate.ts";

const Name = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87 };
const [PERMITTED, EXCLUDED] = [0xa0, 0xa1];
const REQUIRE_EXPLICIT_POLICY = 0x80;
const ANY_POLICY = "551d2000";
const URI_HOST = /^[\w+.-]+:\/\/(?:[^/?#]*@)?([^/?#:[]+)(?::\d*)?(?:[/?#]|$)/;
const DOMAIN = /^[!-\-/-~]+(?:\.[!-\-/-~]+)*$/;
/** Members before 0.4.0 issued such names under any CA, and these certificates may never expire. */
const PURPOSE_PREFIX = "urn:kvorum:";

/** Go ignores the other types of names. */
export function isKnownName({ tag }: Element): boolean {
  return Object.values(Name).includes(tag);
}

export function getSubtrees(ca: Certificate, kinds: number[] = [PERMITTED, EXCLUDED]): Element[] {
  const lists = ca.list(Oid.nameConstraints).filter(({ tag }) => kinds.includes(tag));
  return lists.flatMap(({ content }) => split(content)).map(({ content }) => split(content)[0]!);
}

function getDomain({ tag, content }: Element): string {
  const text = content.toString("latin1").toLowerCase();
  if (tag === Name.uri) return URI_HOST.exec(text)?.[1] ?? "";
  return tag === Name.email ? (/.@([^@]*)$/.exec(text)?.[1] ?? "") : text;
}

function isWithin(name: Element, { content: subtree }: Element, isExclusion: boolean): boolean {
  const { tag, content } = name;
  if (tag === Name.ip) {
    const mask = subtree.subarray(content.length);
    const isInRange = content.every((byte, i) => ((byte ^ subtree[i]!) & mask[i]!) === 0);
    return mask.length === content.length && isInRange;
  }
  const [domain, base] = [getDomain(name), subtree.toString("latin1").toLowerCase()];
  if (tag === Name.email && base.includes("@")) {
    const mailbox = subtree.subarray(0, subtree.lastIndexOf("@") + 1);
    return content.toString("latin1").toLowerCase() === base && content.indexOf(mailbox) === 0;
  }
  if (base === "" || base.startsWith(".")) return domain.endsWith(base);
  // A wildcard would be valid for an excluded name below it.
  if (isExclusion && domain === base.replace(/^[^.]+/, "*")) return true;
  return domain === base || domain.endsWith(`.${base}`);
}

function formatName({ tag, content }: Element): string {
  if (tag !== Name.ip) return JSON.stringify(content.toString("latin1"));
  return content.length === 4
    ? content.join(".")
    : content.toString("hex").replaceAll(/.{4}\B/g, "$&:");
}

/** Returns the first alternative name of `certificate` that the name constraints of `ca` forbid. */
export function findForbiddenName(certificate: Certificate, ca: Certificate): string | undefined {
  const [permitted, excluded] = [getSubtrees(ca, [PERMITTED]), getSubtrees(ca, [EXCLUDED])];
  if (ca.get(Oid.nameConstraints) === undefined) return undefined;
  const isForbidden = (name: Element): boolean => {
    const ofType = ({ tag }: Element): boolean => tag === name.tag;
    const [allowed, denied] = [permitted.filter(ofType), excluded.filter(ofType)];
    const isUri = name.tag === Name.uri;
    if (isUri && name.content.indexOf(PURPOSE_PREFIX) === 0)
      return [...allowed, ...denied].length > 0;
    const domain = getDomain(name);
    if (name.tag !== Name.ip && (!DOMAIN.test(domain) || (isUri && isIP(domain) !== 0)))
      return true;
    if (denied.some((subtree) => isWithin(name, subtree, true))) return true;
    return allowed.length > 0 && !allowed.some((subtree) => isWithin(name, subtree, false));
  };
  const found = certificate.list(Oid.subjectAltName).filter(isKnownName).find(isForbidden);
  return found && formatName(found);
}

/**
 * Reports whether a certificate requires an explicit policy, and the path has none in common. `path` starts with the
 * leaf, and excludes the trust anchor. Policy mappings are not followed, so a path that needs them is rejected.
 */
export function lacksRequiredPolicy(path: readonly Certificate[]): boolean {
  const isRequired = path.some((link, depth) =>
    link
      .list(Oid.policyConstraints)
      .some(({ tag, content }) => tag === REQUIRE_EXPLICIT_POLICY && content[0]! <= depth),
  );
  if (!isRequired) return false;
  const lists = path.map((link) =>
    link.list(Oid.policies).map(({ content }) => split(content)[0]!.content.toString("hex")),
  );
  const allowsAny = path.every((link) => link.get(Oid.inhibitAnyPolicy) === undefined);
  const isCommon = (policy: string): boolean =>
    (allowsAny || policy !== ANY_POLICY) &&
    lists.every((list) => list.includes(policy) || (allowsAny && list.includes(ANY_POLICY)));
  return !lists.flat().some(isCommon);
}
