/** Valid and invalid certificate chains of a server, as OpenSSL's command line creates them. */
import { execFileSync } from "node:child_process";
import { createPublicKey } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeTempDir } from "../harness/cleanup.ts";

export interface Issued {
  readonly path: string;
  readonly keyPath: string;
  /** With the intermediate CAs, in PEM. */
  readonly chain: string;
}

export interface ChainCase {
  readonly server: Issued;
  /** Without it, the host's CAs are trusted. */
  readonly ca?: Issued | undefined;
  /** Default: 127.0.0.1. */
  readonly host?: string | undefined;
  /** The error must match this. Undefined if the chain is valid. */
  readonly error?: RegExp | undefined;
  /** Set for a documented difference from etcdctl. */
  readonly differs?: true;
}

const CA = "basicConstraints=critical,CA:TRUE";
const IP = "subjectAltName=IP:127.0.0.1";
const NO_IDS = "authorityKeyIdentifier=none subjectKeyIdentifier=none";
const BY_SERIAL = "authorityKeyIdentifier=keyid,issuer:always";
const UNKNOWN = "1.2.3.4=critical,ASN1:NULL";
const PSS = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:";
const UNTRUSTED = /signed by untrusted CA "\w+"; add that CA/;
const WRONG_HOST = /is not valid for/;

const directory = makeTempDir("chains");
let count = 0;

function openssl(line: string): void {
  execFileSync("openssl", line.split(" ").filter(Boolean), { stdio: "pipe" });
}

function newKey(algorithm = "EC -pkeyopt ec_paramgen_curve:P-256"): string {
  const path = join(directory, `k${count++}`);
  openssl(`genpkey -out ${path} -algorithm ${algorithm}`);
  return path;
}

/** Without `issuer`, the certificate is self-signed. */
function issue(
  issuer: Issued | undefined,
  extensions: string,
  options = "",
  keyPath = newKey(),
): Issued {
  const path = join(directory, `c${count++}`);
  writeFileSync(`${path}.ext`, extensions.replaceAll(" ", "\n"));
  const signer = issuer
    ? `-force_pubkey ${path}.pub -CA ${issuer.path} -CAkey ${issuer.keyPath}`
    : `-key ${keyPath}`;
  const publicKey = createPublicKey(readFileSync(keyPath));
  writeFileSync(`${path}.pub`, publicKey.export({ type: "spki", format: "pem" }));
  const file = extensions && `-extfile ${path}.ext`;
  openssl(`x509 -new -subj /CN=c${count} ${signer} ${file} -out ${path} ${options}`);
  const pem = readFileSync(path, "utf8");
  return { path, keyPath, chain: issuer ? pem + (INTERMEDIATES.get(issuer) ?? "") : pem };
}

const INTERMEDIATES = new Map<Issued, string>();

function intermediate(issuer: Issued, extensions = CA, options = "", keyPath?: string): Issued {
  const issued = issue(issuer, extensions, options, keyPath);
  INTERMEDIATES.set(issued, issued.chain);
  return issued;
}

export function createChains(): { cases: Record<string, ChainCase>; env: Record<string, string> } {
  const root = (extensions = CA, options = "", keyPath?: string) =>
    issue(undefined, extensions, options, keyPath);
  const ca = root(CA, "-subj /CN=ca");
  const [inFile, inDirectory] = [root(), root()];
  const env = { SSL_CERT_FILE: inFile.path, SSL_CERT_DIR: join(directory, "trusted") };
  mkdirSync(env.SSL_CERT_DIR);
  copyFileSync(inDirectory.path, join(env.SSL_CERT_DIR, "ca.pem"));
  const valid = (server: Issued, host?: string): ChainCase => ({ server, ca, host });
  const invalid = (server: Issued, error: RegExp, host?: string) => ({ server, ca, host, error });
  const under = (anchor: Issued, error?: RegExp, options = ""): ChainCase => ({
    server: issue(anchor, IP, options),
    ca: anchor,
    error,
  });
  const below = (extensions: string, leaf = IP, options = "") =>
    issue(intermediate(ca, extensions, options), leaf);
  const limited = (constraints: string, names: string) =>
    below(`${CA} nameConstraints=${constraints}`, `${IP},${names}`);
  const named = (name: string) => issue(ca, `subjectAltName=DNS:${name}`);
  const middle = intermediate(ca, CA, "-subj /CN=middle");
  const renewed = intermediate(ca, CA, "-subj /CN=middle", middle.keyPath);
  const expired = intermediate(ca, CA, "-subj /CN=middle -days -1", middle.keyPath);
  const leaf = issue(middle, `${IP} ${BY_SERIAL}`);
  const sending = (...others: Issued[]): Issued => ({
    ...leaf,
    chain: [leaf, ...others].map(({ path }) => readFileSync(path, "utf8")).join(""),
  });
  const selfSigned = root(IP);
  const rsa = (bits: number, type = "RSA") => newKey(`${type} -pkeyopt rsa_keygen_bits:${bits}`);
  const rsaCa = root(CA, "", rsa(2048));
  const policy = `${CA} policyConstraints=requireExplicitPolicy:0 certificatePolicies=1.2.3`;
  const cases: Record<string, ChainCase> = {
    "a plain certificate": valid(issue(ca, IP)),
    "the CA's subject": valid(issue(ca, `${IP} ${NO_IDS}`, "-subj /CN=ca")),
    "a CA renewed with its key": {
      server: issue(ca, `${IP} ${BY_SERIAL}`),
      ca: root(CA, "-subj /CN=ca", ca.keyPath),
    },
    "any extended key usage": valid(issue(ca, `${IP} extendedKeyUsage=anyExtendedKeyUsage`)),
    "an odd key usage": valid(issue(ca, `${IP} keyUsage=dataEncipherment nsCertType=client`)),
    "an intermediate CA": valid(leaf),
    "a renewed intermediate CA": valid(sending(renewed)),
    "an expired and an unrelated CA first": valid(sending(inFile, expired, middle)),
    "an intermediate CA as the anchor": { server: leaf, ca: middle },
    "the leaf as the anchor": { server: leaf, ca: leaf },
    "a trusted self-signed leaf": { server: selfSigned, ca: selfSigned },
    "a root of version 1": under(root("")),
    "a root that signed itself with SHA-1": under(root(CA, "-sha1")),
    "an Ed25519 CA": under(root(CA, "", newKey("ED25519"))),
    "an RSA-PSS signature": under(rsaCa, undefined, `${PSS}digest`),
    "a permitted name": valid(limited("critical,permitted;DNS:a.test", "DNS:m.a.test")),
    "a forbidden common name": valid(
      issue(intermediate(ca, `${CA} nameConstraints=permitted;DNS:a.test`), IP, "-subj /CN=b.test"),
    ),
    "a required policy": valid(below(policy, `${IP} certificatePolicies=1.2.3`)),
    "a wildcard": valid(named("*.kv.test"), "m1.kv.test"),
    "a wildcard below a top-level domain": valid(named("*.test"), "m1.test"),
    "a CA in SSL_CERT_FILE": { server: issue(inFile, IP) },
    "a CA in SSL_CERT_DIR": { server: issue(inDirectory, IP) },
    "a CA that the host does not trust": { server: leaf, error: /untrusted CA "middle"(?!; add)/ },
    "the host's CA beside a CA file": invalid(issue(inFile, IP), UNTRUSTED),
    "another CA with the same name": invalid(
      issue(root(CA, "-subj /CN=ca"), `${IP} ${NO_IDS}`),
      UNTRUSTED,
    ),
    "another spelling of the CA's name": {
      server: issue(root(CA, "-subj /O=a/CN=ca", ca.keyPath), IP),
      ca: root(CA, "-subj /O=A/CN=ca", ca.keyPath),
      error: /encodes the name of its CA "ca" differently/,
    },
    "a missing intermediate CA": invalid(sending(), UNTRUSTED),
    "an expired leaf": invalid(issue(ca, IP, "-days -1"), /certificate expired on/),
    "an expired intermediate CA": invalid(sending(expired), /CA certificate "middle" expired on/),
    "an expired root": under(root(CA, "-days -1"), /CA certificate "\w+" expired on/),
    "another address": invalid(issue(ca, "subjectAltName=IP:127.0.0.2"), WRONG_HOST),
    "a name only in the CN": invalid(
      issue(ca, "keyUsage=digitalSignature", "-subj /CN=m1.kv.test"),
      /no subject alternative names; reissue/,
      "m1.kv.test",
    ),
    "a partial wildcard": invalid(named("m*.kv.test"), WRONG_HOST, "m1.kv.test"),
    "a wildcard for two labels": invalid(named("*.kv.test"), WRONG_HOST, "a.m1.kv.test"),
    "a name with a final dot": invalid(named("m1.kv.test."), WRONG_HOST, "m1.kv.test"),
    "a client's certificate": invalid(issue(ca, `${IP} extendedKeyUsage=clientAuth`), /serverAuth/),
    "Netscape's usage for servers": invalid(
      issue(ca, `${IP} extendedKeyUsage=nsSGC`),
      /serverAuth/,
    ),
    "a CA only for clients": invalid(below(`${CA} extendedKeyUsage=clientAuth`), /CA .*serverAuth/),
    "SHA-1": invalid(issue(ca, IP, "-sha1"), /SHA-1.*reissue it with SHA-256/),
    "an RSA-PSS signature with a short salt": under(rsaCa, /salt/, `${PSS}20`),
    "a negative serial number": invalid(issue(ca, IP, "-set_serial -5"), /negative serial/),
    "an unknown critical extension": invalid(issue(ca, `${IP} ${UNKNOWN}`), /critical extension/),
    "a critical Netscape type": invalid(issue(ca, `${IP} nsCertType=critical,server`), /critical/),
    "a leaf as the issuer": invalid(below("basicConstraints=CA:FALSE"), /not marked as a CA/),
    "a root without basic constraints": under(root("keyUsage=keyCertSign"), /not marked as a CA/),
    "a CA that may not sign": invalid(below(`${CA} keyUsage=cRLSign`), /keyCertSign/),
    "too long a path": invalid(
      issue(intermediate(intermediate(ca, `${CA},pathlen:0`)), IP),
      /path length/,
    ),
    "a forbidden name": invalid(limited("permitted;DNS:a.test", "DNS:b.test"), /forbid "b.test"/),
    "an excluded address": invalid(
      limited("excluded;IP:127.0.0.0/255.0.0.0", "DNS:a.test"),
      /forbid 127.0.0.1/,
    ),
    "a wildcard over an excluded name": invalid(
      limited("excluded;DNS:m.a.test", "DNS:*.a.test"),
      /forbid/,
    ),
    "a URN under name constraints": invalid(limited("permitted;DNS:a.test", "URI:urn:a"), /forbid/),
    "a missing policy": invalid(below(policy), /policy/),
    "RSA with 1024 bits": {
      ...invalid(issue(ca, IP, "", rsa(1024)), /RSA key of 1024 bits; reissue/),
      differs: true,
    },
    "a CA with RSA-1024": { ...under(root(CA, "", rsa(1024)), /CA .* 1024 bits/), differs: true },
    "a CA with an RSA-PSS key": { ...under(root(CA, "", rsa(2048, "RSA-PSS"))), differs: true },
  };
  return { cases, env };
}
