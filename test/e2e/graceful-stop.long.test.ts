/** An orderly stop fails no call of any client, on three members with mTLS and auth. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect as connectTcp } from "node:net";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { connect as connectTls } from "node:tls";
import { Auth, AuthenticateRequest } from "@kvorum/proto";
import { startLinkRelay } from "../harness/link-relay.ts";
import type { Member } from "../harness/member.ts";
import { waitFor } from "../harness/wait-for.ts";
import { deploy, readTls } from "../soak/deployment.ts";
import { collectErrors, grpcClients, httpClient } from "./stop-clients.ts";

const { cluster, caFile, rootFiles, root, app, ctl } = await deploy({
  "enable-v2": "true",
  "bcrypt-cost": "4",
});
const tls = readTls(caFile, rootFiles);
app.close();
after(() => {
  root.close();
  return cluster.dispose();
});
await ctl.out("user", "add", "web:secret");
await ctl.out("user", "grant-role", "web", "root");

function findMember(role: string): Promise<{ member: Member; id: bigint }> {
  return waitFor(async () => {
    for (const member of cluster.members.filter(({ running }) => running)) {
      const { leader, header } = await root.maintenance.status(`https://${member.endpoint}`);
      const id = header!.memberId;
      if ((leader === id) === (role === "leader")) return { member, id };
    }
    return undefined;
  }, `a ${role}`);
}

async function httpClients(endpoints: readonly string[]) {
  const login = AuthenticateRequest.create({ name: "web", password: "secret" });
  const { token } = await root.call(Auth.authenticate, login);
  const form = {
    authorization: `Basic ${btoa("web:secret")}`,
    "content-type": "application/x-www-form-urlencoded",
  };
  return [
    { path: "/v3/kv/put", body: '{"key":"YQ=="}', headers: { authorization: token } },
    { path: "/v2/keys/queue", body: "value=1", headers: form },
  ].map((request) => httpClient(endpoints, tls, request));
}

for (const roundTripMs of [0, 50, 600]) {
  for (const role of ["follower", "leader"]) {
    test(`a ${role} stops, ${roundTripMs} ms from its clients`, async (t) => {
      await cluster.startAll();
      const { member } = await findMember(role);
      const endpoints: string[] = [];
      for (const { clientPort: port } of new Set([member, ...cluster.members])) {
        const relay = await startLinkRelay({ host: "127.0.0.1", port }, { roundTripMs });
        t.after(() => relay.close());
        endpoints.push(`127.0.0.1:${relay.port}`);
      }
      const clients = [...grpcClients(endpoints, tls), ...(await httpClients(endpoints))];
      assert.deepEqual(await collectErrors(clients, () => member.stop()), []);
    });
  }
}

test("a connection in its handshake is served, and a silent one does not prevent the stop", async () => {
  await cluster.startAll();
  const { member } = await findMember("follower");
  const dial = () => connectTcp(member.clientPort, "127.0.0.1");
  const [socket, silent] = [dial(), dial()];
  await Promise.all([once(socket, "connect"), once(silent.resume(), "connect")]);
  const stopped = member.stop();
  await member.waitForLog("closing etcd server");
  const secure = connectTls({ ...tls, socket, servername: "localhost" });
  secure.write("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n");
  assert.match(await text(secure), /^HTTP\/1.1 200 .*"health":"true"/s);
  assert.equal((await stopped).signal, "SIGTERM");
});
