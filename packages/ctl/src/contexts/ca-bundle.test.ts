import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { test } from "node:test";
import { rootCertificates } from "node:tls";
import { parseBundle, updateBundle } from "./ca-bundle.ts";

const [OLD = "", NEW = "", OTHER = ""] = rootCertificates
  .slice(0, 3)
  .map((pem) => new X509Certificate(pem).toString());
const listCas = (pem: string): readonly string[] => parseBundle(pem).map(String);

test("a rotation adds the new CA and later removes the old one, but keeps unrelated content", () => {
  const original = `# company root\n${OTHER}${OLD.trim()}`;
  const overlap = { context: "prod", trustedCas: OLD + NEW };
  const during = updateBundle(original, overlap);
  assert.deepEqual(listCas(during), [OTHER, OLD, NEW]);
  assert.equal(updateBundle(during, overlap), during);
  const after = updateBundle(during, { context: "prod", trustedCas: NEW });
  assert.equal(after, `# company root\n${OTHER}${NEW}`);
});

test("an update keeps the CAs that the context of another cluster has marked", () => {
  const shared = updateBundle(OTHER, { context: "prod", trustedCas: OLD + NEW });
  assert.equal(updateBundle(shared, { context: "test", trustedCas: OTHER }), shared);
});

test("the CA of a replaced certificate is removed once the cluster has stopped trusting it", () => {
  const previous = new X509Certificate(OLD); // A root is its own issuer.
  assert.equal(updateBundle(OLD, { context: "prod", trustedCas: NEW, previous }), NEW);
});
