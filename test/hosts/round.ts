/** What actions, faults and checks share. */
import type { Random } from "../diff/random.ts";
import type { FaultCluster } from "./fault-cluster.ts";
import type { Host } from "./network.ts";
import type { Trace } from "./trace.ts";
import type { Workload } from "./workload.ts";

export type Log = (line: string) => void;

export interface Round {
  readonly cluster: FaultCluster;
  readonly trace: Trace;
  readonly workload: Workload;
  readonly random: Random;
  readonly log: Log;
}

/** An operator action whose preparations are complete. */
export interface Action {
  /** Runs while a fault may be active, so its commands may fail. `faulty` is the member that the fault was aimed at. */
  readonly attempt: (faulty?: Host) => Promise<void>;
  /** Runs after the fault is healed. Completes the action as the documentation says, and checks the result. */
  readonly finish: () => Promise<void>;
}

export type Prepare = (round: Round) => Action | Promise<Action>;
