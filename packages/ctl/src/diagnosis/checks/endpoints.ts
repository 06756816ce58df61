/** Detects configured endpoints that do not belong to any member. */
import type { Check } from "../finding.ts";

export const endpoints: Check = {
  name: "endpoints",
  isQuick: true,
  examine: ({ unknownEndpoints }) =>
    unknownEndpoints.map(({ endpoint, problem }) => ({
      where: endpoint,
      severity: "warning",
      problem: `not a member of this cluster: ${problem}`,
      next: ["correct --endpoints; to list the members' addresses: kvorumctl member list"],
    })),
};
