import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdError, JoinRequest, JoinResponse } from "@kvorum/proto";
import { nodeClock } from "../env/node-env.ts";
import type { Call, UnaryHandler } from "../rpc/service.ts";
import { invitationMethods } from "./invitations.ts";
import { EMPTY_JOIN_CONFIG } from "./testing/api-client.ts";
import { stubPeerRelease, createScriptedMember } from "./testing/scripted-member.ts";

/** Sends a join request to a cluster where another member runs the given release. */
async function join(release: string, isConnected: boolean): Promise<bigint> {
  const invitations = {
    ...createScriptedMember({}).invitations,
    join: () => Promise.resolve(JoinResponse.create({ memberId: 7n })),
  };
  const member = createScriptedMember({
    invitations,
    releases: stubPeerRelease(release, isConnected),
  });
  const methods = invitationMethods(member, { joinConfig: EMPTY_JOIN_CONFIG, clock: nodeClock });
  const found = methods.find(({ method }) => method.path.endsWith("/Join"));
  assert.ok(found?.kind === "unary");
  const handler = found.handler as UnaryHandler<JoinRequest, JoinResponse>;
  return (await handler(JoinRequest.create(), {} as Call)).memberId;
}

test("a join is rejected while any member's release does not support invitations", async () => {
  const matchesError = (text: RegExp) => (error: unknown) => {
    assert.ok(error instanceof EtcdError);
    assert.match(error.message, text);
    return true;
  };
  const connectedMessage = /^member "m3" \(ab\) runs Kvorum 0\.1\.0, .*: upgrade it first$/;
  await assert.rejects(join("0.1.0", true), matchesError(connectedMessage));
  const downMessage =
    /^member "m3" \(ab\) is down and .* start it with 0\.2\.0 or newer, or remove it$/;
  await assert.rejects(join("0.1.0", false), matchesError(downMessage));
  assert.equal(await join("0.2.0", false), 7n);
});
