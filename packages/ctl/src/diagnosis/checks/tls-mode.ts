/** Reports a cluster that is halfway to mTLS, so that its certificates are not mistaken for protection. */
import { kvorumctl } from "../../advice/suggested-command.ts";
import { type Check, CLUSTER } from "../finding.ts";

export const tlsMode: Check = {
  name: "tls-mode",
  isQuick: true,
  examine: ({ members }) => {
    const names = members.flatMap(({ name, about }) =>
      about?.tls?.mode === "allowed" ? name : [],
    );
    if (names.length === 0) return [];
    const problem = `TLS is allowed, but not yet required, on ${names.join(", ")}`;
    const next = [kvorumctl("cluster tls status")];
    return [{ where: CLUSTER, severity: "warning", isAdvisory: true, problem, next }];
  },
};
