/** A member's knowledge of rescues (`cluster rescue`, `--force-new-cluster`): `MemberDetails.rescue`. */

export interface RescueDetails {
  /** The latest rescue that this member's side of the cluster descends from. */
  readonly own?: RescueSummary;
  /** The IDs of the rescues before `own` that this side descends from. */
  readonly earlier: readonly string[];
  /** The IDs of the members that all those rescues excluded, in hexadecimal. */
  readonly excluded: readonly string[];
  /** Present if this member has stopped serving because a rescue excluded it. */
  readonly fencedBy?: RescueSummary;
  /** The members on another side of a rescue that were in contact during the last few seconds. */
  readonly rivals: readonly RivalMember[];
}

export interface RescueSummary {
  /** Identifies the rescue. */
  readonly id: string;
  /** The ID of the rescued member, in hexadecimal. */
  readonly memberId: string;
  readonly name: string;
  /** Milliseconds since the Unix epoch. */
  readonly timeMs: number;
}

export interface RivalMember {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly isFenced: boolean;
  /** Present if the rival descends from a rescue that this member does not descend from. */
  readonly rescue?: RescueSummary;
}
