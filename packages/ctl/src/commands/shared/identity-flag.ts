import type { FlagSpec } from "../../grammar/command-spec.ts";

export const IDENTITY_FLAG: FlagSpec = {
  name: "identity",
  kind: "strings",
  isUnsplit: true,
  usage:
    "age or SSH key file that decrypts the input, or - for stdin; may be repeated (default: $KVORUMCTL_IDENTITY)",
};
