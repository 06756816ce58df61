import { nodeIds, value } from "../command-args.ts";
import type { ScriptCommand } from "../datadriven.ts";
import type { InteractionEnv, TestNode } from "../interaction-env.ts";
import { deliver, hasMessages, takeMessages } from "./deliver-msgs.ts";
import { processAppendWork } from "./process-append-thread.ts";
import { processApplyWork } from "./process-apply-thread.ts";
import { handleReady } from "./process-ready.ts";

/** `stabilize <id>… log-level=none`: runs the given members (by default all) until they are quiescent. */
export function stabilize(env: InteractionEnv, command: ScriptCommand): void {
  const ids = nodeIds(command);
  const nodes = ids.length === 0 ? env.nodes : ids.map((id) => env.node(id));
  const wasQuiet = env.quiet;
  const level = value(command, "log-level");
  if (level !== undefined) env.quiet = level.toLowerCase() === "none";
  while (stabilizeOnce(env, nodes)) {}
  env.quiet = wasQuiet;
}

function stabilizeOnce(env: InteractionEnv, nodes: readonly TestNode[]): boolean {
  let worked = false;
  const runPhase = (title: string, hasWork: (node: TestNode) => boolean, work: Work): void => {
    for (const node of nodes) {
      if (hasWork(node)) {
        env.writeLine(`> ${node.id} ${title}`);
        work(node);
        worked = true;
      }
    }
  };
  runPhase(
    "handling Ready",
    (node) => node.raw.hasReady(),
    (node) => env.indented(() => handleReady(env, node)),
  );
  runPhase(
    "receiving messages",
    (node) => hasMessages(env, node.id),
    (node) => env.indented(() => deliver(env, takeMessages(env, node.id, undefined, false))),
  );
  runPhase(
    "processing append thread",
    (node) => node.appendWork.length > 0,
    (node) => drain(env, node.appendWork, () => processAppendWork(env, node)),
  );
  runPhase(
    "processing apply thread",
    (node) => node.applyWork.length > 0,
    (node) => drain(env, node.applyWork, () => processApplyWork(env, node)),
  );
  return worked;
}

type Work = (node: TestNode) => void;

function drain(env: InteractionEnv, queue: readonly unknown[], work: () => void): void {
  while (queue.length > 0) {
    env.indented(work);
  }
}
