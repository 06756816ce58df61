/** Detects an even number of voters. The extra voter adds load but no fault tolerance. */
import { type Check, CLUSTER } from "../finding.ts";
import { serviceName } from "./members-down.ts";

export const voters: Check = {
  name: "voters",
  examine: (state) => {
    const { members } = state;
    const count = members.filter(({ isLearner, id }) => !isLearner && id !== 0n).length;
    if (count === 0 || count % 2 === 1) return [];
    const tolerance = count / 2 - 1;
    const survives = tolerance === 0 ? "no loss" : `the loss of ${tolerance}`;
    return [
      {
        where: CLUSTER,
        severity: "warning",
        problem: `${count} voters survive ${survives}; ${count + 1} survive the loss of ${tolerance + 1}`,
        next: [
          serviceName(state) === "etcd"
            ? "add a member: kvorumctl member add NAME --learner --peer-urls=URL"
            : "add a member by running the command that this prints: kvorumctl member invite",
        ],
      },
    ];
  },
};
