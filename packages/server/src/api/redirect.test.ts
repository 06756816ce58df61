import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, constants } from "node:http2";
import { test } from "node:test";
import { Auth, EtcdErrors, GrpcCode, Health, KV, Lease, Watch } from "@kvorum/proto";
import { RedirectError } from "../base/lib/redirect-error.ts";
import { serveApi } from "./testing/api-client.ts";
import { createScriptedMember } from "./testing/scripted-member.ts";

const REASON = "kvorum: use another member: the disk is full";
const error = new RedirectError(EtcdErrors.noSpace, REASON);
const GO_CLIENT = { "user-agent": "grpc-go/1.82.1", "client-api-version": "3.7" };

/** Makes a call with these headers, by default a put, and resolves to what the client gets. */
async function send(headers: Record<string, string>) {
  const refuse = () => Promise.reject(error);
  const rangeStream = () => {
    throw error;
  };
  const member = createScriptedMember({ put: refuse, authenticate: refuse, rangeStream });
  const api = await serveApi(member);
  const session = connect(`http://127.0.0.1:${api.port}`);
  const result: { status?: string; message?: string; goaway?: [lastId: number, text: string] } = {};
  session.on("goaway", (code: number, lastId: number, data: Buffer) => {
    if (code === constants.NGHTTP2_NO_ERROR) result.goaway = [lastId, data.toString()];
  });
  const request = { ":method": "POST", ":path": KV.put.path, "content-type": "application/grpc" };
  const stream = session.request({ ...request, ...headers });
  stream.on("response", (fields) => {
    result.status = String(fields["grpc-status"]);
    result.message = decodeURIComponent(String(fields["grpc-message"]));
  });
  stream.resume().end(Buffer.from("00000000030a016b", "hex"));
  await once(stream, "close").catch(() => undefined);
  session.destroy();
  return result;
}

test("each kind of client gets the refusal that makes it repeat a write", async () => {
  assert.deepEqual(await send(GO_CLIENT), {
    status: String(GrpcCode.Canceled),
    message: REASON,
  });
  assert.deepEqual(await send({ "user-agent": "grpc-java-netty/1.70.0" }), { goaway: [0, REASON] });
  assert.deepEqual(await send({ "user-agent": "grpc-python/1.60.0" }), {
    status: String(GrpcCode.ResourceExhausted),
    message: EtcdErrors.noSpace.message,
  });
});

test("the Go client repeats the login of a call, and that of a watch", async () => {
  const login = { ...GO_CLIENT, ":path": Auth.authenticate.path };
  assert.equal((await send({ ...login, "grpc-timeout": "1H" })).status, String(GrpcCode.Canceled));
  assert.equal((await send(login)).status, String(GrpcCode.Unavailable));
});

test("a streamed list is refused for the Go client, which repeats it after no status", async () => {
  const list = { ":path": KV.rangeStream.path };
  assert.deepEqual(await send({ ...GO_CLIENT, ...list }), { goaway: [0, REASON] });
  assert.equal((await send(list)).message, EtcdErrors.noSpace.message);
});

test("a redirect ends watches with Unavailable, and spares renewals and health checks", async () => {
  const listeners: ((error: RedirectError) => void)[] = [];
  const member = createScriptedMember({
    onRedirect: (listener) => void listeners.push(listener),
    leaseRenew: () => Promise.resolve(7),
  });
  const api = await serveApi(member);
  const [watch, renewals] = [api.stream(Watch.watch), api.stream(Lease.leaseKeepAlive)];
  watch.send({ progressRequest: {} });
  renewals.send({ ID: 1n });
  await renewals.next();

  const status = { code: GrpcCode.Unavailable, message: REASON };
  const redirectError = new RedirectError(status, REASON);
  Object.assign(member, { redirectError, isRedirecting: true });
  for (const listener of listeners) listener(redirectError);
  const late = api.stream(Watch.watch);
  late.send({ progressRequest: {} });
  for (const { ended } of [watch, late]) {
    assert.deepEqual(await ended, { code: status.code, text: REASON });
  }
  renewals.send({ ID: 1n });
  assert.equal((await renewals.next()).TTL, 7);
  assert.equal((await api.call(Health.check, {})).status, 2);
  renewals.duplex.cancel();
});
