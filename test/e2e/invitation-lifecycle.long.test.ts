/** An invitation admits at most one member, can be revoked, and survives a join that fails. */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { createClient } from "@kvorum/client";
import { Invitations } from "@kvorum/proto";
import { VERSION } from "@kvorum/proto/version";
import { parseJoinToken } from "../../packages/server/src/base/lib/join-token.ts";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { type Ctl, kvorumctl } from "../harness/ctl.ts";
import { freePorts } from "../harness/free-ports.ts";
import { serverKind } from "../harness/server-kind.ts";
import {
  joinError,
  listMembers,
  memberFromCommand,
  waitForPromotion,
} from "./invitation-helpers.ts";

const skip = serverKind() !== "kvorum" && "etcd does not support invitations";

describe("the life of an invitation", { skip }, () => {
  let cluster: Cluster;
  let ctl: Ctl;
  let jwt: string;
  const invite = async () => {
    const { id, token } = await ctl.json<{ id: string; token: string }>("member", "invite");
    return { id, token, line: `kvorum --join ${token}` };
  };
  const getState = async (id: string): Promise<string | undefined> => {
    type List = { invitations: { id: string; state: string }[] };
    const { invitations } = await ctl.json<List>("member", "invitation", "list");
    return invitations.find((invitation) => invitation.id === id)?.state;
  };

  before(async () => {
    const keyFile = join(makeTempDir("jwt"), "key");
    writeFileSync(keyFile, "0123456789abcdef0123456789abcdef");
    jwt = `jwt,sign-method=HS256,priv-key=${keyFile}`;
    cluster = await Cluster.start({ size: 1, flags: { "enable-v2": "true", "auth-token": jwt } });
    ctl = kvorumctl(cluster.endpoints);
  });
  after(() => cluster.dispose());

  test("a member that the cluster cannot reach is withdrawn, on a signal or by itself", async () => {
    const { line } = await invite();
    const [port] = await freePorts(1);
    const urls = `--initial-advertise-peer-urls=http://127.0.0.1:1 --listen-peer-urls=http://127.0.0.1:${port}`;
    const unreachable = `${line} ${urls} --auth-token=${jwt}`;
    const interrupted = memberFromCommand(unreachable);
    interrupted.spawn();
    await interrupted.waitForLog("starting an etcd server");
    await interrupted.stop();
    assert.equal((await listMembers(ctl)).length, 1);
    const abandoned = memberFromCommand(unreachable);
    abandoned.spawn();
    assert.equal((await abandoned.exited(90_000)).code, 1);
    assert.match(abandoned.logTail(), /no leader has connected to this member/);
    assert.equal((await listMembers(ctl)).length, 1);
  });

  test("a revoked invitation admits nobody, and revoking it again changes nothing", async () => {
    const { id, line } = await invite();
    const revoke = () => ctl.json("member", "invitation", "revoke", id);
    assert.deepEqual(await revoke(), { changed: true, revoked: [id] });
    assert.deepEqual(await revoke(), { changed: false, revoked: [] });
    assert.equal(await getState(id), "revoked");
    assert.match(await joinError(line), /the invitation has been revoked/);
  });

  test("concurrent joins with one invitation add one learner", async () => {
    const { invitation, secret, clusterId } = parseJoinToken((await invite()).token);
    const client = createClient({ endpoints: [cluster.endpoints] });
    after(() => client.close());
    const requests = [1, 2, 3, 4].map((port) => {
      const peerUrls = [`127.0.0.1:${port}`];
      return {
        invitation,
        secret,
        clusterId,
        name: "n",
        peerUrls,
        release: VERSION,
        time: Date.now(),
      };
    });
    const joins = requests.map((request) => client.call(Invitations.join, request));
    const results = await Promise.allSettled(joins);
    const admitted = requests.filter((_, index) => results[index]?.status === "fulfilled");
    assert.equal(admitted.length, 1);
    await client.call(Invitations.withdraw, admitted[0] ?? {});
    assert.equal((await listMembers(ctl)).length, 1);
  });

  test("a failed join leaves nothing behind, and works once its cause is fixed", async () => {
    const { id, token, line } = await invite();
    const dir = makeTempDir("joiner");
    assert.match(await joinError(line, dir), /the cluster uses --auth-token/);
    // A key of the wrong type is found only when the member starts.
    const wrongKey = `${line} --wal-dir=wal --auth-token=${jwt.replace("HS256", "RS256")}`;
    assert.match(await joinError(wrongKey, dir), /^--auth-token: key file/);
    assert.deepEqual([(await listMembers(ctl)).length, readdirSync(dir)], [1, []]);
    assert.equal(await getState(id), "pending");

    const member = memberFromCommand(`${line} --wal-dir=wal --auth-token=${jwt}`, dir);
    after(() => (member.running ? member.kill() : undefined));
    member.spawn();
    const { name, clientURLs } = await waitForPromotion(ctl, parseJoinToken(token).name);
    await member.ready();
    const exposed = [await (await fetch(`${clientURLs[0]}/debug/vars`)).text(), ...member.log];
    if (existsSync("/proc")) exposed.push(readFileSync(`/proc/${member.pid}/cmdline`, "utf8"));
    assert.doesNotMatch(exposed.join("\n"), /kvorum1_/);
    assert.equal(await getState(id), "used");

    await member.stop();
    member.command = [...member.command.slice(0, -4), `--name=${name}`];
    member.spawn();
    await member.ready(60_000);
    assert.equal((await fetch(`${clientURLs[0]}/v2/keys`)).status, 200);
  });
});
