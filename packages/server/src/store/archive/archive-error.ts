/** A problem with an archive's contents. The message is one line for the operator. */
export class ArchiveError extends Error {
  override readonly name: string = "ArchiveError";
}

/** An object is missing or corrupt. Other objects may still cover the same point. */
export class BadObjectError extends ArchiveError {
  override readonly name = "BadObjectError";
  readonly objectName: string;

  constructor(objectName: string, problem: string, options?: ErrorOptions) {
    super(`${objectName} ${problem}`, options);
    this.objectName = objectName;
  }
}

/** Two log objects hold different entries at one index. The log before it is still valid. */
export class DisagreementError extends ArchiveError {
  override readonly name = "DisagreementError";
  readonly index: number;

  constructor(timeline: string, index: number) {
    super(
      `two objects of timeline ${timeline} disagree on log entry ${index}, so a copy of ` +
        "the cluster has written to it; restore an earlier point, or one after a later snapshot",
    );
    this.index = index;
  }
}

/** The reader lacks the key. This says nothing about the archive's integrity. */
export class IdentityError extends Error {
  override readonly name = "IdentityError";
}

export function missingIdentityError(
  recipients: readonly string[],
  { hasIdentity }: { hasIdentity: boolean },
): IdentityError {
  const to = recipients.length === 0 ? "" : ` to ${recipients.join(", ")}`;
  const remedy = hasIdentity
    ? "and no identity in the --identity file matches"
    : "so it needs --identity with the matching age key file";
  return new IdentityError(`the backup is encrypted${to}, ${remedy}`);
}
