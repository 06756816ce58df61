/** The `config` invocations that need no server, because etcd has no cluster-wide settings. */
import type { Scenario } from "../scenario.ts";

export const config: Scenario = {
  name: "config",
  members: 0,
  kvorumctlOnly: true,
  steps: [
    "config",
    "config set",
    "config set quota-backend-bytes",
    "config set max-txn-ops 1 max-txn-ops 2",
    "config set --help",
    "config unset",
    "config list all",
  ],
};
