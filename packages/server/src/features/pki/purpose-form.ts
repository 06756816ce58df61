/** Chooses how a signer records the purpose of certificates. */
import { getPurposeForm, type PurposeForm } from "../../base/lib/certificate-purpose.ts";
import { hasNameConstraints } from "../../transport/tls/ca-chain.ts";
import type { Keystore } from "./keystore.ts";
import { SIDES } from "./managed-files.ts";

/** Switches to directory names under a signing CA with name constraints, and back once no trusted CA has any. */
export function choosePurposeForm(keystore: Keystore): PurposeForm {
  const hasSwitched = SIDES.some(
    (side) => getPurposeForm(keystore.sides[side].chain[0]) === "directoryName",
  );
  const isConstrained =
    SIDES.some((side) => keystore.signingCa(side)?.isConstrained === true) ||
    (hasSwitched && keystore.trusted.some(hasNameConstraints));
  return isConstrained ? "directoryName" : "uri";
}
