import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { test } from "node:test";
import { revocationProblem } from "./revocation.ts";
import { Authority } from "./testing/authority.ts";

const root = new Authority("root");
const branch = new Authority("branch", root);
const [rootCertificate, branchCertificate] = [root, branch].map(
  ({ cert }) => new X509Certificate(cert),
);
const REVOKED = new Set(["01"]);

/** Returns a certificate without its issuers, as some Node releases expose it. */
function alone(issuer: Authority): X509Certificate {
  return new X509Certificate(issuer.issue().cert);
}

const hidden: [what: string, issuer: Authority, trusted: X509Certificate, isRefused: boolean][] = [
  ["signed by the authority", root, rootCertificate!, false],
  ["signed by a trusted branch", branch, branchCertificate!, false],
  ["signed by a branch that is not shown", branch, rootCertificate!, true],
  [
    "signed by a branch with the authority's name",
    new Authority("root", root),
    rootCertificate!,
    true,
  ],
];
for (const [what, issuer, trusted, isRefused] of hidden) {
  test(`a certificate ${what} without its issuers is ${isRefused ? "rejected" : "accepted"}`, () => {
    const problem = revocationProblem(alone(issuer), REVOKED, [trusted]);
    const expected = "tls: cannot tell whether an intermediate certificate is revoked";
    assert.equal(problem?.message, isRefused ? expected : undefined);
    assert.equal(revocationProblem(alone(issuer), new Set(), [trusted]), undefined);
  });
}
