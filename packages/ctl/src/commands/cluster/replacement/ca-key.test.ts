import assert from "node:assert/strict";
import { test } from "node:test";
import { managedVoter, voter } from "../testing/members.ts";
import { adviseRotation, checkCanHandOver, checkCanIssue, isLastSigner } from "./ca-key.ts";

const deadSigner = voter(1, { isSigner: true, isRunning: false });
const ownPki = managedVoter(3, { isManaged: false });

test("replacing the only signer after it has failed is rejected with the steps that work", () => {
  assert.throws(() => checkCanIssue([deadSigner, managedVoter(2)], deadSigner, "m4"), {
    message:
      /^nothing was changed: .* member remove 1, then kvorumctl cert rotate-ca, then kvorumctl member invite --name m4$/,
  });
  for (const other of [managedVoter(2, { isSigner: true }), ownPki]) {
    assert.doesNotThrow(() => checkCanIssue([deadSigner, other], deadSigner, "m4"));
  }
});

test("a running signer must pass on the key unless another signer runs", () => {
  const signer = managedVoter(2, { isSigner: true });
  assert.equal(isLastSigner([deadSigner, signer, managedVoter(3)], signer), true);
  assert.equal(isLastSigner([signer, managedVoter(3, { isSigner: true })], signer), false);
  assert.equal(isLastSigner([deadSigner, managedVoter(3)], deadSigner), false);
  const unreachable = voter(2, { isSigner: true });
  assert.throws(() => checkCanHandOver([unreachable, managedVoter(3)], unreachable), {
    message: /^m2 was not removed.*cannot reach it.*--force/,
  });
});

test("the advice names the rotation command only if it works for the remaining members", () => {
  const holder = { id: "3", name: "m3" };
  const managed = adviseRotation([managedVoter(2), ownPki], holder);
  assert.match(managed.message, /certificate authority \(CA\): kvorumctl cert rotate-ca$/);
  const byHand = adviseRotation([managedVoter(2), ownPki], { id: "2", name: "m2" });
  assert.match(byHand.message, /certificate authority \(CA\) by hand/);
  assert.equal(byHand.command, undefined);
});
