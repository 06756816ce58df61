import { AlarmRequest_AlarmAction, AlarmType } from "@kvorum/proto";
import { MEMBER } from "../../auth/caller.ts";
import type { StateMachine } from "../apply/state-machine.ts";
import type { Proposals } from "../log/proposals.ts";

/** Clears the NOSPACE alarms of removed members, which would otherwise block puts forever. */
export async function clearOrphanedAlarms(
  { alarms, cluster }: Pick<StateMachine, "alarms" | "cluster">,
  proposals: Pick<Proposals, "submit">,
): Promise<void> {
  const action = AlarmRequest_AlarmAction.DEACTIVATE;
  for (const alarm of alarms.list(AlarmType.NOSPACE)) {
    if (cluster.isRemoved(alarm.memberID)) {
      await proposals.submit("alarm", { action, ...alarm }, MEMBER);
    }
  }
}
