import assert from "node:assert/strict";
import { createPrivateKey } from "node:crypto";
import { test } from "node:test";
import { EtcdError, GrpcCode } from "@kvorum/proto";
import { nodeRandom } from "../../base/env/node-env.ts";
import { getPurpose } from "../../base/lib/certificate-purpose.ts";
import { Prng } from "../../base/lib/testing/prng.ts";
import { caseCount } from "../../testing/cases.ts";
import { createCertificateRequest } from "../../transport/tls/certificate-request.ts";
import { generateCa } from "./bootstrap.ts";
import {
  findIssuer,
  formatCertificates,
  formatKeys,
  notAfterMs,
  parseCertificates,
} from "./certificates.ts";
import { describePki } from "./details.ts";
import { CA_KEY_FILE, sideFileName, SIDES, STATE_FILE } from "./managed-files.ts";
import { DAY_MS, PkiTestCluster, TTL_MS } from "./testing/pki-cluster.ts";

const leaf = (cluster: PkiTestCluster, id: bigint) => cluster.keystore(id).sides.peer.chain[0]!;
const signers = (cluster: PkiTestCluster) =>
  [...cluster.members.keys()].filter((id) => cluster.keystore(id).isSigner);
const exposedBy = (cluster: PkiTestCluster, id: bigint) =>
  describePki(cluster.member(id).local, (other) => cluster.isRemoved(other))
    .keyHolders.filter(({ isRemoved }) => isRemoved)
    .map(({ name }) => name);

/** Every member has the key of its certificates, and every member accepts them. */
async function assertConnected(cluster: PkiTestCluster): Promise<void> {
  for (const { id, files } of cluster.members.values()) {
    for (const side of SIDES) {
      const { chain } = cluster.keystore(id).sides[side];
      const key = createPrivateKey(await files.read(sideFileName(side, "key-file")));
      assert.ok(chain[0]!.checkPrivateKey(key), `m${id} lacks its key`);
      for (const other of cluster.members.keys()) {
        const { trusted } = cluster.keystore(other).sides[side];
        assert.ok(findIssuer(chain, trusted), `m${other} rejects m${id}`);
      }
    }
  }
}

test("an invited member gets a certificate in its name and no CA key, also through a member that is no signer", async () => {
  const cluster = await PkiTestCluster.create(2);
  await cluster.join(3n, 2n);
  assert.deepEqual(getPurpose(leaf(cluster, 3n)), { kind: "member", memberId: 3n });
  assert.equal(await cluster.member(3n).files.read(CA_KEY_FILE), "");
  await assertConnected(cluster);
  cluster.member(1n).isDown = true;
  await assert.rejects(
    cluster.join(4n, 2n),
    /no signer can issue a certificate: start member "m1".*restore-ca.*rotate-ca/,
  );
});

test("a signer asks a member that was starting again at its next check", async () => {
  const cluster = await PkiTestCluster.create(2);
  cluster.clock.advance(DAY_MS);
  cluster.member(2n).hosts.push("moved");
  cluster.onRequest = () => {
    throw new EtcdError(GrpcCode.Unavailable, "the member is starting");
  };
  await cluster.check();
  cluster.onRequest = () => undefined;
  await cluster.check();
  assert.equal(leaf(cluster, 2n).checkHost("moved"), "moved");
});

test("a signer does not sign for a member that has started", async () => {
  const cluster = await PkiTestCluster.create(2);
  const { csr } = await createCertificateRequest("m9");
  const request = { name: "m9", hosts: [], publicKey: new Uint8Array(), csr, release: "" };
  const sign = await cluster.member(2n).service.admission.prepareJoiner(request);
  for (const id of [1n, 9n]) await assert.rejects(sign!(id), /is not joining the cluster/);
});

test("certificates are renewed with a new key after a third of their lifetime, and after expiry", async () => {
  const cluster = await PkiTestCluster.create(2);
  const first = leaf(cluster, 2n);
  cluster.clock.advance(TTL_MS / 3 - 60_000);
  await cluster.check();
  assert.equal(leaf(cluster, 2n).serialNumber, first.serialNumber);
  for (const waitMs of [120_000, 100 * DAY_MS]) {
    cluster.clock.advance(waitMs);
    await cluster.check();
    for (const id of [1n, 2n]) {
      assert.equal(notAfterMs(leaf(cluster, id)), cluster.clock.wallMs() + TTL_MS);
    }
  }
  assert.ok(!leaf(cluster, 2n).publicKey.equals(first.publicKey), "the key was reused");
  assert.equal(leaf(cluster, 2n).subjectAltName, first.subjectAltName);
  await assertConnected(cluster);
});

test("a certificate with a shorter lifetime than the signer's setting is renewed on time", async () => {
  const cluster = await PkiTestCluster.create(2, 30_000);
  cluster.clock.advance(15_000);
  await cluster.check();
  assert.equal(notAfterMs(leaf(cluster, 1n)), cluster.clock.wallMs() + TTL_MS);
});

test("a rotation keeps old clients working until it is finished, and then leaves no old key", async () => {
  const cluster = await PkiTestCluster.create(3);
  assert.equal(await cluster.member(1n).service.addSigner(2n), true);
  assert.equal(await cluster.member(1n).service.addSigner(2n), false);
  const old = cluster.keystore(1n).trusted;
  await assert.rejects(cluster.rotate(1n, { finish: true }), /no CA rotation is in progress/);
  const started = await cluster.rotate(1n, { signers: [3n] });
  assert.deepEqual([started.phase, started.waitingFor, started.changed], ["overlapping", [], true]);
  assert.equal((await cluster.rotate(3n)).changed, false);
  assert.ok(findIssuer(cluster.keystore(2n).sides.client.chain, old), "old clients reject m2");
  await assert.rejects(cluster.rotate(2n, { finish: true }), /lacks the new CA key/);
  assert.equal((await cluster.rotate(3n, { finish: true })).phase, "complete");
  assert.equal((await cluster.rotate(3n, { finish: true })).changed, false);
  assert.deepEqual(signers(cluster), [1n, 3n]);
  assert.equal(await cluster.member(2n).files.read(CA_KEY_FILE), "");
  for (const id of cluster.members.keys()) {
    assert.equal(cluster.keystore(id).trusted.length, 1);
    assert.equal(findIssuer(cluster.keystore(id).sides.client.chain, old), undefined);
  }
  await assertConnected(cluster);
});

test("a rotation does not start without every member, and changes nothing", async () => {
  const cluster = await PkiTestCluster.create(3);
  cluster.member(3n).isDown = true;
  await assert.rejects(cluster.rotate(1n), /member "m3" is unreachable/);
  assert.equal(cluster.keystore(1n).rotation, undefined);
});

test("after the only signer is lost, a rotation creates a new one and ends the key's exposure", async () => {
  const cluster = await PkiTestCluster.create(3);
  cluster.remove(1n);
  assert.deepEqual(exposedBy(cluster, 3n), ["m1"]);
  const before = leaf(cluster, 3n).serialNumber;
  assert.equal((await cluster.rotate(2n)).isCrossSigned, false);
  // Clients do not know the new CA yet.
  assert.equal(leaf(cluster, 3n).serialNumber, before);
  await cluster.join(4n, 3n);
  await assertConnected(cluster);
  assert.equal((await cluster.rotate(2n, { finish: true })).phase, "complete");
  assert.deepEqual(exposedBy(cluster, 3n), []);
  await assertConnected(cluster);
});

test("a rotation starts over when a holder of its new key is removed", async () => {
  const cluster = await PkiTestCluster.create(3);
  const old = cluster.keystore(1n).trusted;
  await cluster.rotate(1n, { signers: [2n] });
  cluster.remove(1n);
  await cluster.rotate(2n);
  assert.equal(cluster.keystore(3n).trusted.length, 3);
  const { chain } = cluster.keystore(3n).sides.client;
  assert.ok(findIssuer(chain, old), "clients of the first CA reject m3");
  await cluster.rotate(2n, { finish: true });
  assert.equal(cluster.keystore(3n).trusted.length, 1);
  assert.deepEqual(exposedBy(cluster, 3n), []);
});

test("a member recovers a corrupt state from its peers", async () => {
  const cluster = await PkiTestCluster.create(2);
  await cluster.rotate(1n);
  await cluster.member(1n).files.update({ [STATE_FILE]: "{" });
  await cluster.check();
  assert.equal(cluster.keystore(1n).rotation?.phase, "overlapping");
  await assertConnected(cluster);
});

test("a client certificate is for one user, and cannot serve", async () => {
  const cluster = await PkiTestCluster.create(2);
  const { csr } = await createCertificateRequest("root");
  const issue = (id: bigint, user: string) =>
    cluster.member(id).service.issue({ user, csr, ttl: 60 });
  const { certificate, expires } = await issue(1n, "app");
  const [parsed] = parseCertificates(certificate);
  assert.deepEqual([parsed!.subject, parsed!.keyUsage], ["CN=app", ["1.3.6.1.5.5.7.3.2"]]);
  assert.deepEqual(getPurpose(parsed), { kind: "client" });
  assert.equal(expires, cluster.clock.wallMs() + 60_000);
  await assert.rejects(issue(2n, "app"), /holds no CA key/);
  for (const user of ["", "root\0x", "x".repeat(65)]) {
    await assert.rejects(issue(1n, user), /user name/);
  }
});

for (let seed = 1; seed <= caseCount(1, 3); seed++) {
  test(`members stay connected through rotations that lose requests (seed ${seed})`, async () => {
    const cluster = await PkiTestCluster.create(3);
    const prng = new Prng(seed);
    await cluster.member(1n).service.addSigner(2n);
    cluster.onRequest = () => {
      if (prng.nextInt(14) === 0) throw new Error("connection reset");
    };
    for (const finish of [false, true]) {
      for (let isDone = false; !isDone;) {
        const response = await cluster
          .rotate(BigInt(1 + prng.nextInt(2)), { finish })
          .catch(() => undefined);
        isDone = response?.waitingFor.length === 0;
        await assertConnected(cluster);
        cluster.clock.advance(prng.nextInt(2) * DAY_MS);
        await cluster.check();
        await assertConnected(cluster);
      }
    }
    for (const id of cluster.members.keys()) assert.equal(cluster.keystore(id).trusted.length, 1);
    assert.deepEqual(signers(cluster), [1n, 2n]);
  });
}

test("a signer replaces the certificate that it issued while its clock was ahead", async () => {
  const cluster = await PkiTestCluster.create(1);
  const { clock } = cluster;
  const correctMs = clock.wallMs();
  clock.advance(100 * DAY_MS);
  await cluster.check();
  clock.wallMs = () => correctMs;
  clock.advance(DAY_MS);
  await cluster.check();
  assert.equal(notAfterMs(leaf(cluster, 1n)), correctMs + TTL_MS);
});

test("members follow a CA that the operator introduces by hand, also after a rotation", async () => {
  const cluster = await PkiTestCluster.create(2);
  await cluster.rotate(1n);
  await cluster.rotate(1n, { finish: true });
  cluster.clock.advance(60_000);
  const next = await generateCa({ clock: cluster.clock, random: nodeRandom });
  const trust = async (id: bigint, pem: string): Promise<void> => {
    const names = SIDES.map((side) => sideFileName(side, "trusted-ca-file"));
    await cluster.member(id).files.update(Object.fromEntries(names.map((name) => [name, pem])));
  };
  const both = formatCertificates([...cluster.keystore(1n).trusted, next.certificate]);
  await trust(1n, both);
  await cluster.member(1n).files.update({ [CA_KEY_FILE]: formatKeys([next.key]) });
  await cluster.check();
  await assertConnected(cluster);
  await trust(2n, both);
  cluster.clock.advance(60_000);
  await cluster.check();
  for (const id of [1n, 2n]) await trust(id, next.certificate.toString());
  await cluster.check();
  await cluster.join(3n, 1n);
  await cluster.check();
  await assertConnected(cluster);
  assert.equal(cluster.keystore(3n).trusted.length, 1);
});

test("a CA key file that a rotation has made obsolete is no error", async () => {
  const cluster = await PkiTestCluster.create(1);
  const { files } = cluster.member(1n);
  await files.update({ "operator-key": await files.read(CA_KEY_FILE) });
  await cluster.rotate(1n);
  await cluster.rotate(1n, { finish: true });
  const keystore = await cluster.readWithKeyFile(1n, files.path("operator-key"));
  assert.deepEqual([keystore.keyError, keystore.isSigner], [undefined, true]);
  assert.match(keystore.obsoleteKeyError ?? "", /is not the key of a CA/);
});
