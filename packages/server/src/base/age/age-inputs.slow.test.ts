import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { after, test } from "node:test";
import { armor, Encrypter, generateHybridIdentity, identityToRecipient } from "age-encryption";
import { removeArmor } from "./age-armor.ts";
import { decryptBytes } from "./age-file.ts";
import { readDecryptor } from "./age-identities.ts";
import { createDecryptor, createEncryptor } from "./age.ts";
import { parseArchiveRecipients, parseRecipients } from "./recipients.ts";
import { AGE_CASES, AGE_SKIP as skip, createKeyFiles } from "./testing/age-cases.ts";
import { createAgeKey } from "./testing/age-key.ts";

const directory = mkdtempSync(join(tmpdir(), "kvorum-age-"));
after(() => rmSync(directory, { recursive: true }));
const { identity, recipient } = await createAgeKey();
const data = randomBytes(70_000);
const sshKey = (flags: string) =>
  createKeyFiles(directory, { name: flags, keygen: `ssh-keygen ${flags}` });

for (const row of AGE_CASES) {
  test(`${row.name}: files are exchanged with age`, {
    skip: skip || (row.skip ?? false),
  }, async () => {
    const key = createKeyFiles(directory, row);
    const encryptor = await createEncryptor([key.recipients]);
    assert.deepEqual(key.decrypt(await encryptor.encrypt(data)), data);
    const getDecryptor = () => readDecryptor(key.identityFile);
    assert.deepEqual(await decryptBytes(key.encrypt(data), { name: "file", getDecryptor }), data);

    const secret = readFileSync(key.identityFile, "utf8");
    const both = `\ufeff${secret}\n# another\n${identity}`.replaceAll("\n", "\r\n");
    writeFileSync(key.identityFile, both, "utf16le");
    assert.deepEqual(
      (await getDecryptor())?.recipients,
      parseRecipients([key.recipients, recipient]),
    );
    assert.throws(() => parseRecipients([secret]), /is a secret key/);
    await assert.rejects(readDecryptor(secret), /takes a file name, not a key/);
    await assert.rejects(readDecryptor(key.recipientsFile), /line 3 of .* is a public key/);
  });
}

test("armor is removed at any chunk boundary, and must end with its footer", async () => {
  const decode = (bytes: Buffer) =>
    buffer(
      removeArmor(
        Readable.from([
          bytes.subarray(0, 2),
          ...Array.from(bytes.subarray(2), (byte) => Buffer.of(byte)),
        ]),
      ),
    );
  for (const length of [47, 48, 49]) {
    const text = armor.encode(data.subarray(0, length));
    for (const encoding of ["utf8", "utf16le"] as const) {
      assert.deepEqual(
        await decode(Buffer.from(`\ufeff\n${text}`, encoding)),
        data.subarray(0, length),
      );
    }
    for (const bad of [text.slice(0, 70), text.slice(0, -3), text + text]) {
      await assert.rejects(decode(Buffer.from(bad)), { name: "DecryptionError" });
    }
  }
});

test("an identity file may have a passphrase", { skip }, async () => {
  const encrypter = new Encrypter();
  encrypter.setPassphrase("sesame");
  encrypter.setScryptWorkFactor(2);
  const identityFile = join(directory, "locked");
  writeFileSync(identityFile, armor.encode(await encrypter.encrypt(identity)));
  const sshKeys = ["-t ed25519 -a 1 -N sesame", "-t rsa -b 2048 -m PEM -N sesame"].map(sshKey);
  for (const key of [{ identityFile, recipients: recipient }, ...sshKeys]) {
    const read = (answer?: string) => readDecryptor(key.identityFile, { ask: async () => answer });
    assert.deepEqual((await read("sesame"))?.recipients, parseRecipients([key.recipients]));
    await assert.rejects(read("wrong"), /passphrase for .* is incorrect/);
    await assert.rejects(read(), /needs a passphrase: run the command on a terminal/);
  }
});

test("no SSH recipient is dropped silently", { skip }, () => {
  for (const { recipients } of ["-t ecdsa", "-t rsa -b 1024"].map(sshKey)) {
    const warnings: string[] = [];
    const warn = (text: string): void => void warnings.push(text);
    assert.throws(() => parseRecipients([recipients], warn), /age cannot encrypt to/);
    assert.throws(() => parseRecipients([recipients + recipient]), /age cannot encrypt to/);
    assert.deepEqual(parseRecipients([recipients + recipient], warn), [recipient]);
    assert.equal(warnings.length, 1);
  }
  const [key = ""] = parseRecipients([sshKey("-t ed25519").recipients]);
  assert.deepEqual(parseRecipients([`${key} Doe, J,${recipient}`]), [recipient, key]);
  assert.throws(() => parseRecipients([`${key} ${recipient}`]), /share a line/);
  assert.throws(() => parseRecipients([key.slice(0, -4)]), /mistyped or incomplete/);
  assert.throws(() => parseRecipients([`# ${key}`]), /holds no recipient/);
});

test("plugins are refused, and an archive needs a key that works without one", async () => {
  const plugin = "age1yubikey1qd86ac2f8f6upgn393q2awsc7s472hgu98w78eqcpnh6zz2nrpxa5vq67fn";
  const hardware = "age1tag1qd86ac2f8f6upgn393q2awsc7s472hgu98w78eqcpnh6zz2nrpxa5xz9w2q";
  assert.throws(() => parseRecipients([plugin]), /needs an age plugin/);
  await assert.rejects(createDecryptor("AGE-PLUGIN-TEST-1QQQQQQ"), /needs an age plugin.*age -d/);
  assert.throws(() => parseArchiveRecipients([hardware]), /add a key from age-keygen/);
  const encryptor = await createEncryptor(parseArchiveRecipients([hardware, recipient]));
  assert.match(
    Buffer.from(await encryptor.encrypt(data)).toString("latin1", 0, 500),
    /-> p256tag /,
  );
});

test("post-quantum and classic keys can share a file", async () => {
  const hybrid = await generateHybridIdentity();
  const encryptor = await createEncryptor([await identityToRecipient(hybrid), recipient]);
  const file = await encryptor.encrypt(data);
  for (const key of [hybrid, identity]) {
    const getDecryptor = () => createDecryptor(key);
    assert.deepEqual(await decryptBytes(file, { name: "file", getDecryptor }), data);
  }
});
