import type { ObjectStore } from "../../base/object-store/object-store.ts";
import type { Timeline } from "./catalog.ts";
import {
  encodeDocument,
  type Findings,
  type Verification,
  verificationName,
  type VerificationObject,
} from "./layout.ts";

/** Writes a verification, and resolves to the timeline's verifications with it. */
export async function recordVerification(
  store: ObjectStore,
  { id, verifications }: Timeline,
  verification: Verification,
  findings: Findings = {},
): Promise<VerificationObject[]> {
  const name = verificationName(id, verification);
  await store.put(name, encodeDocument({ ...verification, ...findings }));
  // Readers take the last by time for the newest, so one from a clock that was ahead would hide this outcome.
  const misdated = verifications.filter(
    ({ timeMs, method, snapshotIndex, hasPassed }) =>
      timeMs > verification.timeMs &&
      method === verification.method &&
      (method === "replay" ||
        (snapshotIndex === verification.snapshotIndex && hasPassed !== verification.hasPassed)),
  );
  if (misdated.length > 0) await store.delete(misdated.map((each) => each.name));
  return [...verifications.filter((each) => !misdated.includes(each)), { ...verification, name }];
}
