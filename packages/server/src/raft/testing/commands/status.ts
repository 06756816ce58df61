import { formatProgress } from "../../tracker/progress.ts";
import { firstId } from "../command-args.ts";
import type { ScriptCommand } from "../datadriven.ts";
import type { InteractionEnv } from "../interaction-env.ts";

/** `status <id>`: if the member is the leader, prints the progress of each member. */
export function status(env: InteractionEnv, command: ScriptCommand): void {
  const { raw } = env.node(firstId(command));
  if (raw.basicStatus().raftState !== "StateLeader") return;
  for (const progress of raw.raft.tracker.ordered) {
    env.writeLine(`${progress.id}: ${formatProgress(progress)}`);
  }
}
