/** Detects watchers that are persistently lagging. */
import { type Check, checkEachMember } from "../finding.ts";

export const watchers: Check = {
  name: "watchers",
  examine: (state) =>
    checkEachMember(
      state,
      ({ deep }) => deep.lagging,
      (count, { name }) => {
        if (count === 0) return [];
        return [
          {
            where: name,
            severity: "warning",
            problem: `${count === 1 ? "1 watcher is" : `${count} watchers are`} lagging`,
            next: ["find the client that consumes its events slowly or watches too many keys"],
          },
        ];
      },
    ),
};
