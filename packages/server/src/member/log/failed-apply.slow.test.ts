/** The message with which a member stops at an entry that it cannot apply. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { AuthRoleAddRequest } from "@kvorum/proto";
import type { KvorumMember } from "../../features/features.ts";
import { EngineError } from "../../store/storage/engine.ts";
import { SimWorld } from "../../testing/sim/sim-cluster.ts";

/** `act` appends one entry. Asserts that the failure names it, and returns the message. */
async function stopAt(act: (member: KvorumMember, world: SimWorld) => unknown): Promise<string> {
  let index = 0;
  const failure = await SimWorld.run(async (world) => {
    const { leader } = await world.startCluster({});
    await world.clock.sleep(5000);
    index = leader.lastEntry.index + 1;
    await act(leader, world);
    await world.clock.sleep(5000);
  }).then(
    () => assert.fail("the member has skipped the entry"),
    (error: Error) => error.message,
  );
  assert.match(failure, new RegExp(`^log entry ${index} `));
  return failure.replaceAll(new RegExp(`\\b${index}\\b`, "g"), "N");
}

function propose({ core }: KvorumMember, data: Uint8Array): void {
  core.driver.run((node) => node.propose([data], "this-term"));
}

function failAddRole({ core }: KvorumMember, fail: () => never): void {
  core.state.auth.addRole = fail;
  const message = AuthRoleAddRequest.create({ name: "role" });
  core.proposals
    .submit("authRoleAdd", message, { kind: "client", user: "", authRevision: 0 })
    .then(String, String);
}

const ADVICE = /kvorumctl cluster rescue --drop-from N DATA_DIR/;
/** A field whose length exceeds the entry. */
const UNDECODABLE = Buffer.of(0x22, 9, 0);

test("an entry that cannot be decoded leads to the rescue", async () => {
  assert.match(await stopAt((member) => propose(member, UNDECODABLE)), ADVICE);
});

test("a request that looks ahead in the log leaves such an entry to apply", async () => {
  const failure = await stopAt(async (member, world) => {
    const { applyQueue, lookahead } = member.core;
    const push = applyQueue.push.bind(applyQueue);
    applyQueue.push = (...batch) => void world.clock.setTimer(1000, () => push(...batch));
    propose(member, UNDECODABLE);
    await world.clock.sleep(100);
    lookahead.waitForAuth().catch(String);
  });
  assert.match(failure, ADVICE);
});

test("a bug in apply leads to the rescue, and no checkpoint stores part of the entry", async () => {
  let checkpoint: Promise<string> | undefined;
  const failure = await stopAt((member) =>
    failAddRole(member, () => {
      checkpoint = Promise.resolve()
        .then(() => member.core.state.checkpoint())
        .then(() => "stored", String);
      throw new TypeError("a bug");
    }),
  );
  assert.match(failure, ADVICE);
  assert.match((await checkpoint)!, /cannot be applied: a bug/);
});

test("neither a later release nor a fault of the host leads to dropping data", async () => {
  const unknown = await stopAt((member) => propose(member, Buffer.of(0xfa, 0xff, 0x7f, 0)));
  assert.match(unknown, /Install the build that the other members run/);
  const systemError = Object.assign(new Error("i/o error"), { code: "EIO" });
  for (const fault of [
    systemError,
    new Error("cannot read a block", { cause: systemError }),
    new EngineError("engine/corrupt", "a bad block"),
    new RangeError("Array buffer allocation failed"),
  ]) {
    const failure = await stopAt((member) =>
      failAddRole(member, () => {
        throw fault;
      }),
    );
    assert.match(failure, /this member's disk or memory.*member replace/);
    assert.doesNotMatch(failure + unknown, /drop/);
  }
});
