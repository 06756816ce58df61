import assert from "node:assert/strict";
import { test } from "node:test";
import { parseSettings } from "../../diagnosis/settings.ts";
import { findStricterSettings } from "./stricter-settings.ts";

function check(line: string): string[] {
  const settings = parseSettings(JSON.stringify({ cmdline: ["etcd", ...line.split(" ")] }));
  assert.ok("value" in settings, line);
  return findStricterSettings(settings.value);
}

const CLIENT = "--listen-client-urls https://a:2379 --cert-file c";
const PEER = "--listen-peer-urls https://a:2380 --peer-cert-file c";

for (const [line, expected] of [
  [`${CLIENT} --client-cert-auth`, /not start .*: add --trusted-ca-file$/],
  [`${PEER} --peer-client-cert-auth=true`, /not start .*: add --peer-trusted-ca-file$/],
  ["--peer-auto-tls --peer-client-cert-auth", /remove --peer-client-cert-auth$/],
  ["--auto-tls --client-crl-file f", /remove --client-crl-file$/],
  ["--peer-cert-allowed-cn a,", /empty name in --peer-cert-allowed-cn/],
  ["--cipher-suites TLS_AES_128_GCM_SHA256,TLS_RSA_WITH_RC4_128_SHA", /with TLS_RSA_WITH_RC4/],
  ["--auth-token=", /empty --auth-token/],
  ["--auth-token jwt,priv-key=k,sign-method=RS256", /older JWTs/],
] as const) {
  test(`${line} gets one warning`, () => {
    const warnings = check(line);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, expected);
  });
}

test("settings that mean the same to both products get no warning", () => {
  for (const line of [
    CLIENT,
    PEER,
    `${CLIENT} --auto-tls --client-cert-auth --trusted-ca-file ca`,
    `${PEER} --peer-trusted-ca-file ca --peer-cert-allowed-cn=`,
    "--peer-auto-tls --peer-client-cert-auth=false",
    "--client-cert-auth --auth-token simple",
  ]) {
    assert.deepEqual(check(line), [], line);
  }
});
