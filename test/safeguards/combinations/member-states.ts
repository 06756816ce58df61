/** The states of `../states`, as factors. Each takes the operator's turn, because a restart beside it would cost the quorum. */
import { addPasswordUser } from "../states/availability.ts";
import { STATES } from "../states/states.ts";
import { once } from "./activities.ts";
import type { Factor } from "./factor.ts";

export const MEMBER_STATES: Readonly<Record<string, Factor>> = Object.fromEntries(
  Object.entries(STATES).map(([name, { configure, run }]): [string, Factor] => [
    name,
    { configure, prepare: ({ bed }) => addPasswordUser(bed), ...once(run) },
  ]),
);
