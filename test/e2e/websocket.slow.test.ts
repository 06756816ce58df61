/** The JSON gateway over WebSocket, on a member with mTLS and auth. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import {
  type CallOptions,
  WebSocketCall,
} from "../../packages/server/src/api/json-gateway/testing/websocket-call.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { createSecureCluster } from "../harness/secure-cluster.ts";

test("WebSockets are authenticated, limited, audited, killed and stopped like other clients", async () => {
  const auditLog = join(makeTempDir("websocket"), "audit.log");
  const flags = { "audit-log": auditLog, cors: "https://app.example:443" };
  const { cluster, ctl, caFile, issue } = await createSecureCluster({ size: 1, flags });
  after(() => cluster.dispose());
  await cluster.startAll();
  await ctl.out("user", "add", "root:secret");
  await ctl.out("user", "grant-role", "root", "root");
  await ctl.out("auth", "enable");
  await ctl.out("limit", "set", "prefix", "slow/", "--requests=1");
  const member = cluster.member(0);
  const { certFile, keyFile } = issue("root");
  const tls = {
    ca: readFileSync(caFile),
    cert: readFileSync(certFile),
    key: readFileSync(keyFile),
  };
  const open = (path: string, options?: CallOptions): Promise<WebSocketCall> =>
    WebSocketCall.open(`wss://${member.endpoint}/v3/${path}`, { ...tls, ...options });

  assert.match(JSON.stringify(await (await open("watch")).next()), /CommonName .* ignored/);
  await assert.rejects(open("watch", { origin: "https://other.example" }), /403/);
  const login = await (await open("auth/authenticate")).send({ name: "root", password: "secret" });
  const token = login["token"] as string;
  const put = async (key: string, protocol = token) =>
    (await open("kv/put", { protocols: ["Bearer", protocol] })).send({ key: btoa(key) });
  const watch = async (): Promise<WebSocketCall> => {
    const call = await open("watch", {
      origin: "https://app.example",
      headers: { cookie: `token=${token}` },
    });
    const { result } = await call.send({ create_request: { key: btoa("a") } });
    assert.deepEqual([result?.["created"], result?.["canceled"]], [true, undefined]);
    return call;
  };
  assert.match(String((await put("a", "wrong.1"))["message"]), /invalid auth token/);
  const killed = await watch();
  await put("a");
  assert.match(JSON.stringify(await killed.next()), /"key":"YQ=="/);
  const limited = await Promise.all(Array.from({ length: 12 }, () => put("slow/a")));
  assert.match(JSON.stringify(limited), /too many requests/);

  await ctl.out("client", "kill", "address", "::ffff:7f00:1", "--yes");
  assert.equal(await killed.closed, 1006);
  const stopped = await watch();
  assert.equal((await member.stop()).signal, "SIGTERM");
  assert.match(JSON.stringify(await stopped.next()), /^\{"result":\{"header":\{[^}]*\}\}\}$/);
  assert.equal((await stopped.next()).error?.code, 14);
  assert.equal(await stopped.closed, 1000);

  const audit = readFileSync(auditLog, "utf8");
  assert.match(audit, /the origin is not in --cors/);
  assert.match(audit, /^(?=.*"kv\.put")(?=.*"json")(?=.*"127\.0\.0\.1:)/m);
  assert.ok(!audit.includes(token) && !member.hasLogged(token));
});
