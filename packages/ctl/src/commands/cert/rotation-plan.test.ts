import assert from "node:assert/strict";
import { test } from "node:test";
import type { PkiDetails, RotationPhase } from "@kvorum/proto";
import { down, member } from "../../diagnosis/testing/observations.ts";
import { managedMember, trustedCa } from "../../diagnosis/testing/pki.ts";
import { type MemberPki, toMemberPki } from "../shared/signers.ts";
import { checkNotFinishing, chooseCoordinator, rotationToFinish } from "./rotation-plan.ts";

const managed = (id: number, pki: Partial<PkiDetails> = {}): MemberPki =>
  toMemberPki(managedMember(id, pki));

const rotating = (id: number, phase: RotationPhase, hasKey: boolean): MemberPki =>
  managed(id, {
    cas: [trustedCa("aa"), trustedCa("bb", { hasKey })],
    rotation: { generation: 1, phase, ca: "bb" },
  });

test("the coordinator holds the newest key, or else is the first signer, or else any member", () => {
  assert.equal(chooseCoordinator([managed(1), rotating(3, "distributing", true)]).name, "m3");
  assert.equal(chooseCoordinator([managed(2, { isSigner: true }), managed(1)]).name, "m1");
  const keyless = [managed(3), managed(2)];
  assert.equal(chooseCoordinator(keyless).name, "m2");
  assert.equal(chooseCoordinator(keyless, [3n]).name, "m3");
});

test("an unreachable signer is not mistaken for a lost key", () => {
  assert.throws(
    () => chooseCoordinator([toMemberPki(down(1)), managed(2)]),
    /start a signer.*m1: connection refused/,
  );
});

test("a cluster without a CA of its own cannot rotate", () => {
  assert.throws(() => chooseCoordinator([toMemberPki(member(1))]), /requires Kvorum with TLS/);
});

test("no rotation starts while one is being finished, unless its key is lost", () => {
  assert.throws(() => checkNotFinishing([rotating(1, "retiring", true)]), /--finish$/);
  assert.doesNotThrow(() => checkNotFinishing([rotating(2, "retiring", false)]));
});

test("only a rotation whose CA all members trust can be finished", () => {
  assert.throws(() => rotationToFinish([managed(1)]), /no CA rotation to finish/);
  assert.throws(() => rotationToFinish([rotating(1, "distributing", true)]), /first step/);
  const { ca, retiring } = rotationToFinish([rotating(1, "overlapping", true)]);
  assert.deepEqual([ca, new Set(retiring)], ["bb", new Set(["aa"])]);
});
