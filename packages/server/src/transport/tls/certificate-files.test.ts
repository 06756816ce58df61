import assert from "node:assert/strict";
import { createPrivateKey } from "node:crypto";
import { test } from "node:test";
import { replaceFile } from "../../base/env/file-io.ts";
import { MemoryFileSystem } from "../../base/env/testing/memory-file-system.ts";
import { nodeClock } from "../../base/env/node-env.ts";
import { ManualClock } from "../../base/env/testing/manual-clock.ts";
import {
  type CertificateFiles,
  parseRevokedSerials,
  readContents,
  toCertificates,
} from "./certificate-files.ts";
import { CertificateReloader } from "./certificate-reloader.ts";
import { TestCa, toDer } from "./testing/test-ca.ts";
import { silentLog } from "../../base/env/testing/silent-log.ts";

const ca = new TestCa();
const [one, other] = [ca.issue(), ca.issue()];
const CONTENTS: Readonly<Record<string, string>> = {
  "/cert": one.cert,
  "/key": one.key,
  "/other-cert": other.cert,
  "/other-key": other.key,
  "/ca": ca.cert,
  "/two-authorities": ca.cert + new TestCa("another").cert,
  "/truncated-ca": ca.cert + ca.cert.slice(0, 200),
  "/crl": ca.revoke([one.serial]),
  "/encrypted-key": createPrivateKey(one.key)
    .export({ type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase: "secret" })
    .toString(),
  "/garbage": "garbage",
};
const NO_FILES: CertificateFiles = {
  certFile: "",
  keyFile: "",
  dialCertFile: "",
  dialKeyFile: "",
  trustedCaFile: "",
  crlFile: "",
};
const NO_CONTENTS = {
  certFile: undefined,
  keyFile: undefined,
  dialCertFile: undefined,
  dialKeyFile: undefined,
  trustedCaFile: undefined,
  crlFile: undefined,
};
const PAIR = { ...NO_FILES, certFile: "/cert", keyFile: "/key" };

function write(fs: MemoryFileSystem, path: string, text: string): Promise<void> {
  return replaceFile(fs, "", path.slice(1), Buffer.from(text));
}

async function createFiles(): Promise<MemoryFileSystem> {
  const fs = new MemoryFileSystem({ clock: nodeClock });
  for (const [path, text] of Object.entries(CONTENTS)) await write(fs, path, text);
  return fs;
}

const invalidFiles: [Partial<CertificateFiles>, string][] = [
  [{ certFile: "/nope" }, "open /nope: no such file or directory"],
  [{ trustedCaFile: "/nope" }, "open /nope: no such file or directory"],
  [
    { certFile: "/garbage" },
    "tls: failed to find any PEM data in certificate input: /garbage must hold a certificate in PEM format",
  ],
  [
    { keyFile: "/garbage" },
    "tls: failed to find any PEM data in key input: /garbage must hold an unencrypted key in PEM format",
  ],
  [
    { certFile: "/key", keyFile: "/cert" },
    "certificate and key are swapped: /key holds the key, /cert the certificate",
  ],
  [
    { keyFile: "/other-key" },
    "tls: private key does not match public key: /other-key must hold the key of /cert",
  ],
  [
    { dialCertFile: "/other-cert", dialKeyFile: "/key" },
    "tls: private key does not match public key: /key must hold the key of /other-cert",
  ],
  [{ trustedCaFile: "/garbage" }, "there is no certificate in /garbage"],
  [{ trustedCaFile: "/truncated-ca" }, "certificate 2 in /truncated-ca is corrupt"],
  [
    { keyFile: "/encrypted-key" },
    "tls: failed to parse private key: it is encrypted: /encrypted-key must hold an unencrypted key in PEM format",
  ],
  [{ crlFile: "/ca" }, "there is no revocation list in /ca"],
];
for (const [files, message] of invalidFiles) {
  test(`rejects ${Object.keys(files).join(" and ")}: ${message}`, async () => {
    const expected = { ...PAIR, ...files };
    const read = async () => {
      const contents = await readContents(await createFiles(), expected);
      toCertificates(contents, expected);
      await parseRevokedSerials(contents.crlFile, expected.crlFile);
    };
    await assert.rejects(read(), { name: "CertificateError", message });
  });
}

test("accepts a matching pair, and dials with the server certificate by default", async () => {
  const fs = await createFiles();
  const files = { ...PAIR, trustedCaFile: "/two-authorities", crlFile: "/crl" };
  const contents = await readContents(fs, files);
  const certificates = toCertificates(contents, files);
  assert.equal(certificates.serverPair?.cert.toString(), one.cert);
  assert.equal(certificates.dialPair, certificates.serverPair);
  assert.equal((await parseRevokedSerials(contents.crlFile, files.crlFile)).size, 1);
  const both = { ...PAIR, dialCertFile: "/other-cert", dialKeyFile: "/other-key" };
  const { dialPair } = toCertificates(await readContents(fs, both), both);
  assert.equal(dialPair?.cert.toString(), other.cert);
});

test("a CA file in DER is rejected, because no client would be trusted", () => {
  const trustedCaFile = toDer(ca.cert);
  const contents = { ...NO_CONTENTS, trustedCaFile };
  const files = { ...NO_FILES, trustedCaFile: "/ca.der" };
  assert.throws(
    () => toCertificates(contents, files),
    /^CertificateError: there is no certificate/,
  );
});

test("renewed files are loaded within a second; invalid ones are logged once and ignored", async () => {
  const fs = await createFiles();
  const clock = new ManualClock();
  const lines: string[] = [];
  const log = {
    ...silentLog,
    info: (msg: string) => void lines.push(msg),
    warn: (_msg: string, fields: { error?: unknown } = {}) => void lines.push(String(fields.error)),
  };
  const files = { ...PAIR, crlFile: "/crl" };
  const certificates = await CertificateReloader.open(files, { clock, fs, log });
  const served = certificates.derive((latest) => latest.serverPair?.cert.toString());
  const revoked = certificates.derive((latest) => latest.revoked.size);
  /** Waits until the files have been read several times. */
  const waitForReload = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) {
      clock.advance(1_000);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  await waitForReload();
  assert.equal(served(), one.cert);

  await write(fs, "/cert", other.cert);
  await waitForReload();
  assert.deepEqual(lines.splice(0), [
    "tls: private key does not match public key: /key must hold the key of /cert",
  ]);
  assert.equal(served(), one.cert);

  await write(fs, "/key", other.key);
  await waitForReload();
  assert.deepEqual(lines.splice(0), ["certificates were renewed"]);
  assert.equal(served(), other.cert);

  await fs.unlink("/key");
  await waitForReload();
  assert.deepEqual(lines.splice(0), ["open /key: no such file or directory"]);
  assert.equal(served(), other.cert);

  await write(fs, "/crl", ca.revoke([one.serial, other.serial]));
  // Importing the CRL parser takes real time.
  while (lines.length === 0) await waitForReload();
  assert.deepEqual(lines.splice(0), ["certificates were renewed"]);
  assert.deepEqual([served(), revoked()], [other.cert, 2]);

  certificates.close();
  await write(fs, "/key", one.key);
  await waitForReload();
  assert.deepEqual(lines, []);
});
