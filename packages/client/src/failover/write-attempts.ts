/**
 * Chooses the IDs of the attempts of one write, and knows which may have taken effect. It does no I/O. See
 * `docs/reference/write-ids.md`.
 */

/** Describes the route from an endpoint to the members. Later probes add to it. */
export interface Path {
  /** True for a member's own URL. Any other endpoint may be a proxy that has repeated a request. */
  readonly isDirect: boolean;
  readonly balancesRequests: boolean;
}

/** The log position that a connection has returned. */
export interface Position {
  readonly value: string | undefined;
  readonly epoch: string | undefined;
}

/** The attempts that have one ID, of which the cluster applies at most one. An attempt without an ID is alone in its group. */
export interface AttemptGroup {
  readonly id: string | undefined;
  readonly epoch: string | undefined;
  /** The attempts that are in flight, have succeeded, or have failed without a definite result. */
  open: number;
  readonly refusedOn: Path[];
  /** True if the cluster takes no further attempt with this ID. */
  isClosed: boolean;
}

/** A write whose IDs were unusable this often is sent without one. */
const ID_FAILURES_MAX = 3;

function isInDoubt({ open, refusedOn }: AttemptGroup): boolean {
  return open > 0 || refusedOn.some(({ isDirect }) => !isDirect);
}

export class WriteAttempts {
  readonly #groups: AttemptGroup[] = [];
  readonly #createNonce: () => string;
  #idFailures = 0;

  constructor(createNonce: () => string) {
    this.#createNonce = createNonce;
  }

  /** True if the next attempt may have a new ID or none, because no earlier one has had an effect. */
  get canStartOver(): boolean {
    // Without an ID, the client has to believe a refusal, or no write could leave a member without a leader.
    return this.#groups.every((group) => (group.id ? !isInDoubt(group) : group.open === 0));
  }

  /** The epoch that the connection of the next attempt must have. Undefined if any will do, or none. */
  get requiredEpoch(): string | undefined {
    const last = this.#groups.at(-1);
    return this.canStartOver || last?.isClosed === true ? undefined : last?.epoch;
  }

  /** True if an attempt is in flight, has succeeded, or has lost its response. */
  get hasOpenAttempt(): boolean {
    return this.#groups.some(({ open }) => open > 0);
  }

  /** Also true after a refusal, if a proxy may have given an earlier copy of that attempt to another member. */
  get mayBeApplied(): boolean {
    return this.#groups.some(isInDoubt);
  }

  /** Reports whether an attempt over a connection with this position gets the ID of the last. */
  canResend(position: Position | undefined): boolean {
    const last = this.#groups.at(-1);
    return last?.id !== undefined && !last.isClosed && last.epoch === position?.epoch;
  }

  start(position: Position | undefined): AttemptGroup {
    if (!this.canResend(position)) {
      const { value, epoch } = (this.#idFailures < ID_FAILURES_MAX ? position : undefined) ?? {};
      const id = value && `${value}.${this.#createNonce()}`;
      this.#groups.push({ id, epoch, open: 0, refusedOn: [], isClosed: false });
    }
    const group = this.#groups.at(-1)!;
    group.open++;
    return group;
  }

  /** Records that an attempt had no effect. */
  reject(group: AttemptGroup): void {
    group.open--;
  }

  /** Records that the last copy of an attempt had no effect. */
  refuse(group: AttemptGroup, path: Path): void {
    this.reject(group);
    if (!group.refusedOn.includes(path)) group.refusedOn.push(path);
  }

  /** Records that the ID of an attempt has expired, or has not reached a member that supports it. */
  failId(group: AttemptGroup, isExpired: boolean): void {
    this.reject(group);
    if (!group.isClosed) this.#idFailures++;
    group.isClosed ||= isExpired || (this.#idFailures >= ID_FAILURES_MAX && !isInDoubt(group));
  }

  /** Records the cluster's decision that no attempt of the group has an effect. */
  discard(group: AttemptGroup): void {
    group.open = group.refusedOn.length = 0;
    group.isClosed = true;
  }

  /** Ends the use of an ID whose result is final, although the write has had an effect. */
  close(group: AttemptGroup): void {
    group.isClosed = true;
  }
}
