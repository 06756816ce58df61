import assert from "node:assert/strict";
import { test } from "node:test";
import { startPeer } from "../../peer/testing/peer-fixture.ts";
import { Authority } from "../../tls/testing/authority.ts";
import { peerAsker } from "./ask-peer.ts";

test("a member that requires a certificate is detected, and reports its cluster id to a client that has one", async () => {
  const authority = new Authority();
  const { cert, key } = authority.issue();
  const peer = await startPeer({ id: 2n, tls: { cert, key, ca: authority.cert } });
  assert.equal(await peerAsker(() => ({}))(peer.url), "unknown");
  const answer = await peerAsker(() => ({ cert, key }))(peer.url);
  assert.equal(typeof answer === "object" && typeof answer.clusterId, "bigint");
});

test("a closed port or a plaintext server at a TLS URL is not a member", async () => {
  const peer = await startPeer({ id: 2n });
  const ask = peerAsker(() => ({}));
  assert.equal(await ask("https://127.0.0.1:1"), undefined);
  assert.equal(await ask(peer.url.replace("http:", "https:")), undefined);
  assert.notEqual(await ask(peer.url), undefined);
});
