import assert from "node:assert/strict";
import { test } from "node:test";
import { getMemberName, getPurpose, getPurposeForm } from "../../base/lib/certificate-purpose.ts";
import { createCertificateRequest } from "../../transport/tls/certificate-request.ts";
import { TestCa } from "../../transport/tls/testing/test-ca.ts";
import { parseCertificates } from "./certificates.ts";
import { PkiTestCluster, TTL_MS } from "./testing/pki-cluster.ts";

const leaf = (cluster: PkiTestCluster, id: bigint) => cluster.keystore(id).sides.peer.chain[0]!;

function createConstrained(...hosts: string[]): Promise<PkiTestCluster> {
  const { cert, key } = new TestCa("CA", undefined, {
    permitted: hosts.map((dNSName) => ({ dNSName })),
  });
  return PkiTestCluster.create(2, TTL_MS, { certificate: cert, key });
}

test("under name constraints, certificates name their purpose without a URI", async () => {
  const cluster = await createConstrained("host1", "host2");
  const { service } = cluster.member(1n);
  const { csr } = await createCertificateRequest("any");
  const issued = await Promise.all([
    service.issue({ user: "app", csr, ttl: 0 }),
    service.issueMember({ name: "m2", hosts: ["host2"], csr, ttl: 0 }),
  ]);
  const [client, durable] = issued.map(({ certificate }) => parseCertificates(certificate)[0]!);
  const all = [leaf(cluster, 2n), client, durable];
  assert.deepEqual(all.map(getPurpose), [
    { kind: "member", memberId: 2n },
    { kind: "client" },
    { kind: "member", memberId: 0n },
  ]);
  assert.deepEqual(all.map(getMemberName), [undefined, undefined, "m2"]);
  for (const certificate of all) assert.doesNotMatch(certificate!.subjectAltName!, /URI:/);
});

test("a forbidden host is refused before a member is added", async () => {
  await assert.rejects(createConstrained("other"), /do not permit host1/);
  const cluster = await createConstrained("host1", "host2", "host3");
  await assert.rejects(cluster.join(4n, 2n), /do not permit host4/);
  await cluster.join(3n, 2n);
});

test("without name constraints, certificates record their purpose as a URI", async () => {
  const cluster = await PkiTestCluster.create(1);
  await cluster.join(2n, 1n);
  assert.equal(getPurposeForm(leaf(cluster, 2n)), "uri");
});

test("a forbidden host does not hold up a renewal", async () => {
  const cluster = await createConstrained("host1", "host2");
  const before = leaf(cluster, 2n);
  cluster.member(2n).hosts.push("forbidden");
  cluster.clock.advance(TTL_MS / 2);
  await cluster.check();
  assert.notEqual(leaf(cluster, 2n).serialNumber, before.serialNumber);
  assert.equal(leaf(cluster, 2n).subjectAltName, before.subjectAltName);
});

test("a moved member's certificate follows it, but takes another member's host only by a move", async () => {
  const cluster = await PkiTestCluster.create(3);
  const member = cluster.member(2n);
  const advertise = async (host: string): Promise<string[]> => {
    member.hosts.splice(0, 1, host);
    cluster.clock.advance(120_000);
    await cluster.check();
    return leaf(cluster, 2n).subjectAltName!.match(/(?<=DNS:)\w+/g)!;
  };
  member.formerHosts = ["host2"];
  assert.deepEqual(await advertise("host3"), ["host2"]);
  assert.deepEqual(await advertise("host3."), ["host2"]);
  cluster.plannedUrls.set(2n, ["https://host3:2381"]);
  assert.deepEqual(await advertise("host3"), ["host3"]);
});
