import { type Step, step } from "./step.ts";
import { kvorumctl } from "./suggested-command.ts";

export const RESTORE_CA: Step = step`if every signer is lost, run on a member's host: ${kvorumctl("cert restore-ca", ["CA_BACKUP"], { identity: "KEYFILE", "data-dir": "DIR" })}`;
