/** The route from plaintext to mTLS on one member. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { launcher } from "../harness/server-kind.ts";
import { Writer } from "../harness/writer.ts";
import { ALLOW, REQUIRE, startPlaintextCluster } from "./cluster-tls-fixture.ts";

test("a member moves to mTLS only in order, and its CA serves no plaintext client", async (t) => {
  const { cluster, plain, admin, restart, updatePeerUrls } = await startPlaintextCluster(t, 1);
  await plain.out(ALLOW, "--", ...launcher("kvorumctl"));
  await plain.fails(/TLS is off on m0/, REQUIRE);
  await restart();
  await plain.fails(/only clients that have a certificate/, "cert issue root");
  await plain.fails(/no member can join/, "member invite");
  assert.match(await plain.out("member list"), /, http:\S+, false/);
  assert.match(await admin.out("member list"), /, https:\S+, false/);
  await admin.fails(/dial each other in plaintext/, REQUIRE);
  await updatePeerUrls("https");
  await admin.fails(
    /cannot replace m0.*nothing was changed/,
    "member replace m0 --name m1 --peer-urls https://127.0.0.1:1",
  );
  assert.doesNotMatch(await plain.out("cluster tls status"), /tls require/);
  assert.match(await admin.out("cluster tls status"), /tls require[^]*roll --allow-downtime/);
  const writer = Writer.to(cluster, { intervalMs: 50 });
  t.after(() => writer.stop());
  await writer.waitForPuts(1);
  await admin.fails(/clients at 127\.0\.0\.1 still use plaintext/, REQUIRE);
  await writer.stop();
  await admin.out(REQUIRE);
  await restart();
  await assert.rejects(fetch(`${cluster.member(0).clientUrl}/version`));
  await assert.rejects(fetch(`${cluster.member(0).peerUrl}/version`));
  assert.match(await admin.out("member invite"), /--join kvorum1_/);
});
