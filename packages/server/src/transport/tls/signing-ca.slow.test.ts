import assert from "node:assert/strict";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { connect, createServer, type TLSSocket } from "node:tls";
import { AsnConvert } from "@peculiar/asn1-schema";
import * as asn1 from "@peculiar/asn1-x509";
import { nodeClock, nodeRandom } from "../../base/env/node-env.ts";
import { toAsn1Name, toPem } from "./certificate.ts";
import { createKeyPair, type KeyPair } from "./key-types.ts";
import { createSigner } from "./signer.ts";
import { SigningCa, type SigningRequest } from "./signing-ca.ts";
import { TestCa } from "./testing/test-ca.ts";
import * as x509 from "./x509.ts";

const HOUR_MS = 3600 * 1000;
const env = { clock: nodeClock, random: nodeRandom };
const leafKeys = await createKeyPair();
const leafKey = leafKeys.privateKey.export({ type: "pkcs8", format: "pem" });
const REQUEST: SigningRequest = {
  publicKey: leafKeys.publicKey,
  commonName: "member",
  hosts: ["127.0.0.1"],
  usages: ["server", "client"],
};

const generate = (commonName = "CA") =>
  SigningCa.generate({ commonName, validityMs: HOUR_MS }, env);

/** Returns a root as another tool might have made it: with the given keys, and changed by `edit`. */
function createRoot(
  edit: (fields: asn1.TBSCertificate) => void,
  keys: KeyPair = generateKeyPairSync("ec", { namedCurve: "P-256" }),
): SigningCa {
  const root = AsnConvert.parse(new X509Certificate(new TestCa().cert).raw, asn1.Certificate);
  const fields = root.tbsCertificate;
  const signer = createSigner(keys.privateKey);
  const spki = keys.publicKey.export({ type: "spki", format: "der" });
  fields.subjectPublicKeyInfo = AsnConvert.parse(spki, asn1.SubjectPublicKeyInfo);
  fields.signature = root.signatureAlgorithm = signer.algorithm;
  edit(fields);
  root.signatureValue = signer.sign(fields);
  return new SigningCa(new X509Certificate(toPem(root, "CERTIFICATE")), keys.privateKey, env);
}

/** Replaces the extension `id`, or removes it. */
function setExtension(id: string, replacement?: x509.Extension) {
  return (fields: asn1.TBSCertificate): void => {
    const kept = [...(fields.extensions ?? [])].filter(({ extnID }) => extnID !== id);
    if (replacement) kept.push(AsnConvert.parse(replacement.rawData, asn1.Extension));
    fields.extensions = new asn1.Extensions(kept);
  };
}

/** Runs a handshake in which both sides present `cert`, and reports whether each accepts the other. */
async function isAccepted(cert: string, trusted: readonly SigningCa[]): Promise<boolean> {
  const ca = trusted.map(({ certificate }) => certificate.toString());
  const options = { cert, key: leafKey, ca, rejectUnauthorized: false };
  const server = createServer({ ...options, requestCert: true }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const client = connect({ ...options, host: "127.0.0.1", port });
  try {
    const [[accepted]] = (await Promise.all([
      once(server, "secureConnection"),
      once(client, "secureConnect"),
    ])) as [[TLSSocket], unknown];
    accepted.destroy();
    assert.equal(accepted.authorized, client.authorized);
    return client.authorized;
  } finally {
    client.destroy();
    server.close();
  }
}

const modulusLength = 2048;
const KEYS: Record<string, () => KeyPair> = {
  "P-384": () => generateKeyPairSync("ec", { namedCurve: "P-384" }),
  "P-521": () => generateKeyPairSync("ec", { namedCurve: "P-521" }),
  Ed25519: () => generateKeyPairSync("ed25519"),
  RSA: () => generateKeyPairSync("rsa", { modulusLength }),
  "RSA-PSS": () => generateKeyPairSync("rsa-pss", { modulusLength }),
  "restricted RSA-PSS": () =>
    generateKeyPairSync("rsa-pss", {
      modulusLength,
      hashAlgorithm: "sha384",
      mgf1HashAlgorithm: "sha256",
    }),
};
for (const [type, createKeys] of Object.entries(KEYS)) {
  test(`a CA with a key of type ${type} signs certificates that peers accept`, async () => {
    const ca = createRoot(() => {}, createKeys());
    assert.equal(await isAccepted(await ca.sign(REQUEST), [ca]), true);
  });
}

test("the key identifiers tell apart two CAs with the same name", async () => {
  // The key identifier of the last one is not derived from its key.
  const cas = [await generate("test CA"), await generate("test CA"), createRoot(() => {})];
  for (const ca of cas) {
    const pem = await ca.sign(REQUEST);
    const [leaf, root] = [pem, ca.certificate.toString()].map(
      (text) => new x509.X509Certificate(text),
    );
    assert.equal(
      leaf?.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId,
      root?.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId,
    );
    assert.match(leaf?.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId ?? "", /^\w{40}$/);
    assert.equal(await isAccepted(pem, cas), true);
  }
});

test("the issuer is the CA's subject, byte for byte", async () => {
  const name = new x509.Name([
    { O: [{ bmpString: "Zoë" }] },
    { CN: [{ printableString: "a, b" }] },
  ]);
  const ca = createRoot((fields) => (fields.subject = fields.issuer = toAsn1Name(name)));
  const { raw } = new X509Certificate(await ca.sign(REQUEST));
  assert.ok(raw.includes(Buffer.from(name.toArrayBuffer())), "the leaf contains the encoded name");
});

test("a CA without a key identifier can sign, and so can a version 1 root", async () => {
  const version1 = createRoot((fields) => {
    fields.version = asn1.Version.v1;
    delete fields.extensions;
  });
  for (const ca of [createRoot(setExtension(asn1.id_ce_subjectKeyIdentifier)), version1]) {
    assert.equal(await isAccepted(await ca.sign(REQUEST), [ca]), true);
  }
});

test("an unusable CA is rejected with the reason", async () => {
  const rejects = (create: () => unknown, message: RegExp) =>
    assert.throws(create, { name: "CertificateError", message });
  const ca = await generate();
  rejects(() => new SigningCa(ca.certificate, leafKeys.privateKey, env), /another certificate/);
  const leaf = new X509Certificate(await ca.sign(REQUEST));
  rejects(() => new SigningCa(leaf, leafKeys.privateKey, env), /"CN=member".*not a CA/);
  const usage = new x509.KeyUsagesExtension(x509.KeyUsageFlags.cRLSign, true);
  rejects(() => createRoot(setExtension(usage.type, usage)), /lacks keyCertSign/);
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "secp256k1" });
  const template = AsnConvert.parse(ca.certificate.raw, asn1.Certificate);
  template.tbsCertificate.subjectPublicKeyInfo = AsnConvert.parse(
    publicKey.export({ type: "spki", format: "der" }),
    asn1.SubjectPublicKeyInfo,
  );
  const exotic = new X509Certificate(toPem(template, "CERTIFICATE"));
  rejects(() => new SigningCa(exotic, privateKey, env), /key type \(ec secp256k1\)/);
});

test("an expired CA neither signs nor cross-signs", async () => {
  const { certificate, key } = await generate();
  const clock = { ...nodeClock, wallMs: () => Date.now() + 2 * HOUR_MS };
  const expired = new SigningCa(certificate, key, { ...env, clock });
  await assert.rejects(expired.sign(REQUEST), /^CertificateError: .*"CN=CA" expired at/);
  assert.equal(await expired.crossSign((await generate()).certificate), undefined);
});

test("a certificate is backdated by an hour, and ends no later than its CA", async () => {
  const { certificate, key } = await generate();
  const nowMs = Math.floor(Date.now() / 1000) * 1000;
  const ca = new SigningCa(certificate, key, {
    ...env,
    clock: { ...nodeClock, wallMs: () => nowMs },
  });
  const sign = async (notAfterMs: number) =>
    new X509Certificate(await ca.sign({ ...REQUEST, notAfterMs }));
  const { validFrom, validTo } = await sign(nowMs + 5_000);
  assert.deepEqual([validFrom, validTo].map(Date.parse), [nowMs - HOUR_MS, nowMs + 5_000]);
  assert.equal((await sign(nowMs + 9 * HOUR_MS)).validTo, certificate.validTo);
});

test("a common name stays text", async () => {
  const ca = await generate();
  for (const commonName of [
    "a,O=b",
    '"q"',
    "a+CN=root",
    "#0c04726f6f74",
    " a ",
    "a\\,b",
    "Zoë 日本 🔑",
  ]) {
    const leaf = new X509Certificate(await ca.sign({ ...REQUEST, commonName }));
    assert.deepEqual({ ...leaf.toLegacyObject().subject }, { CN: commonName });
  }
});

test("a certificate has the requested names and usages", async () => {
  const ca = await generate();
  const names = { hosts: ["bücher.example", "fe80::1%eth0"], uris: ["urn:kvorum:client"] };
  const leaf = new X509Certificate(await ca.sign({ ...REQUEST, ...names, usages: ["client"] }));
  assert.equal(
    leaf.subjectAltName,
    "DNS:xn--bcher-kva.example, IP Address:FE80:0:0:0:0:0:0:1, URI:urn:kvorum:client",
  );
  assert.deepEqual(leaf.keyUsage, ["1.3.6.1.5.5.7.3.2"]);
  await assert.rejects(
    ca.sign({ ...REQUEST, hosts: [""] }),
    /^CertificateError: "" is not a valid/,
  );
});

for (const newName of ["new CA", "CA"]) {
  test(`a leaf of a cross-signed "${newName}" is accepted by peers that trust either CA`, async () => {
    const [oldCa, newCa] = [await generate(), await generate(newName)];
    const leaf = await newCa.sign(REQUEST);
    const chain = leaf + (await oldCa.crossSign(newCa.certificate));
    for (const trusted of [[oldCa], [newCa], [oldCa, newCa], [newCa, oldCa]]) {
      assert.equal(await isAccepted(chain, trusted), true);
    }
    assert.equal(await isAccepted(leaf, [oldCa]), false);
    assert.equal(await isAccepted(chain, [await generate()]), false);
  });
}

test("a CA cross-signs only if its path length allows an intermediate", async () => {
  const { certificate } = await generate();
  const crossSign = (pathLength: number) => {
    const constraints = new x509.BasicConstraintsExtension(true, pathLength, true);
    return createRoot(setExtension(constraints.type, constraints)).crossSign(certificate);
  };
  assert.equal(await crossSign(0), undefined);
  assert.match((await crossSign(1)) ?? "", /BEGIN CERTIFICATE/);
});
