import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { JoinRequest, JoinResponse, type Setting, Invitations } from "@kvorum/proto";
import { nodeClock } from "../../base/env/node-env.ts";
import { flagsInScope } from "../../config/flags/flag-scopes.ts";
import { invitationMethods } from "./methods.ts";
import { createScriptedMember } from "../../api/testing/scripted-member.ts";
import { callUnary } from "../../api/testing/call-unary.ts";
import type { InvitationService } from "./invitation-service.ts";
import { createOpenJoinConfig } from "./testing/open-join-config.ts";

async function sendJoin(
  release: string,
  { settings = [], knownFlags = [] }: { settings?: Setting[]; knownFlags?: string[] } = {},
): Promise<JoinResponse> {
  const admissions = { join: () => Promise.resolve(JoinResponse.create({ memberId: 7n })) };
  const member = createScriptedMember({ requireExtension: () => Promise.resolve() });
  const { methods } = invitationMethods(member, {
    service: { admissions } as unknown as InvitationService,
    joinConfig: { ...createOpenJoinConfig({ bytes: randomBytes }), settings },
    clock: nodeClock,
  });
  return callUnary(methods, Invitations.join, JoinRequest.create({ knownFlags, release }));
}

test("a host that runs a release before 0.9.0 cannot join", async () => {
  for (const release of ["", "0.8.0"]) {
    await assert.rejects(
      sendJoin(release),
      /the joining host runs a Kvorum release before 0\.9\.0/,
    );
  }
  assert.equal((await sendJoin("0.9.0")).memberId, 7n);
});

test("a joining member receives only the flags that its release knows", async () => {
  const settings = ["enable-v2", "member-cert-ttl"].map((flag) => ({ flag, value: "1" }));
  const getFlags = async (knownFlags: string[]): Promise<string[]> => {
    const response = await sendJoin("0.9.0", { settings, knownFlags });
    return response.settings.map(({ flag }) => flag);
  };
  assert.deepEqual(await getFlags(["enable-v2"]), ["enable-v2"]);
  assert.deepEqual(await getFlags(flagsInScope("shared")), ["enable-v2", "member-cert-ttl"]);
});
