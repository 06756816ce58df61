import { step } from "../../advice/step.ts";
import { kvorumctl } from "../../advice/suggested-command.ts";
import type { Check } from "../finding.ts";

/** Detects connections at their stream limit. A gRPC client then queues its calls without reporting an error. */
export const streams: Check = {
  name: "streams",
  isQuick: true,
  examine: ({ members }) =>
    members.flatMap(({ name, about }) =>
      (about?.fullConnections ?? []).map(({ id, openStreams }) => ({
        where: name,
        severity: "warning",
        isAdvisory: true,
        problem: `client connection ${id} is at its limit of ${openStreams} open streams, so its new calls wait or fail`,
        next: [
          step`find the client: ${kvorumctl("client list")}`,
          "make it close the watches that it no longer needs, or use more connections",
        ],
      })),
    ),
};
