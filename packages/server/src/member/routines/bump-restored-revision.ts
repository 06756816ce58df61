/** Proposes the final revision of a cluster whose members were restored separately: see `store/state/revision-bump.ts`. */
import { chooseRestoreRevision } from "@kvorum/proto";
import { MEMBER } from "../../store/auth/caller.ts";
import type { Clock, Log } from "../../base/env/env.ts";
import {
  findRestoredWaiters,
  type ProvisionalRevision,
  readProvisionalRevision,
} from "../../store/state/revision-bump.ts";
import type { StateMachine } from "../../store/state/state-machine.ts";
import { hasStarted } from "../bootstrap/bootstrap.ts";
import type { LinearizableReads } from "../log/linearizable-reads.ts";
import type { Proposals } from "../log/proposals.ts";
import type { ReleaseTracker } from "./release-tracker.ts";

export interface BumpOptions {
  readonly state: StateMachine;
  readonly proposals: Pick<Proposals, "submit">;
  readonly reads: Pick<LinearizableReads, "wait">;
  readonly releases: Pick<ReleaseTracker, "lacking">;
  readonly clock: Clock;
  readonly log: Log;
}

/** Returns undefined if no bump is due. Otherwise the member must not serve clients until the promise resolves. */
export function bumpRestoredRevision(options: BumpOptions): Promise<void> | undefined {
  return findDue(options.state) && propose(options);
}

/** A cluster that first ran an earlier release still has the record, and its clients use the provisional revision. */
function findDue(state: StateMachine): ProvisionalRevision | undefined {
  if (state.cluster.members().some(hasStarted)) return undefined;
  const record = readProvisionalRevision(state.backend);
  return record?.isFinal === true && findRestoredWaiters(state).length === 0 ? undefined : record;
}

async function propose(options: BumpOptions): Promise<void> {
  const { state, proposals, reads, releases, clock, log } = options;
  // This applies another member's bump, and waits until a quorum has reported its builds.
  await reads.wait();
  const due = findDue(state);
  if (due === undefined) return;
  const warn = (message: string): void => log.warn(message);
  const revision =
    due.isFinal === true
      ? due.revision
      : chooseRestoreRevision(due.highestRevision, clock.wallMs(), warn);
  const requeuesWaiters = releases.lacking("requeue-waiters").length === 0;
  const bump = { provisionalRevision: due.revision, revision, requeuesWaiters };
  await proposals.submit("revisionBump", bump, MEMBER);
  log.info("raised the restored revision", { revision: state.store.compactRevision });
}
