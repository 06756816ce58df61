/** A combination has factors from several tables. They all run at the same time, on a cluster of their own. */
import type { Member } from "../../harness/member.ts";
import type { Applications } from "../applications.ts";
import type { Testbed } from "../testbed.ts";
import type { Operator } from "./operator.ts";

/** The factors run for at least this long. */
export const RUN_SECONDS = 20;

export interface Setup {
  readonly bed: Testbed;
  /** The member that the cause and the operator use. */
  readonly target: Member;
  readonly valueBytes: number;
  /** The names of all factors of the combination. */
  readonly names: readonly string[];
}

export interface Run extends Setup {
  readonly applications: Applications;
  readonly operator: Operator;
  /** Resolves at the drawn moment at which the activities begin. The cause begins at once. */
  readonly onset: Promise<unknown>;
  /** Resolves after `RUN_SECONDS`. */
  readonly end: Promise<unknown>;
  /** Resolves once the activities are complete too. A cause lasts until then. */
  readonly idle: Promise<unknown>;
}

export interface Factor {
  /** etcd lacks the feature, so it is no reference for the combination. */
  readonly isKvorumOnly?: boolean;
  /** Changes the flags of a voter before its first start. */
  readonly configure?: (voter: Member) => void;
  /** Runs before the applications start. */
  readonly prepare?: (setup: Setup) => Promise<void>;
  /** Asserts that the factor has taken effect, and resolves to that evidence. */
  readonly run?: (run: Run) => Promise<string>;
}
