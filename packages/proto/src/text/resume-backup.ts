/** Builds every advice to resume a continuous backup, so that none of them drops a setting. */
import { BACKUP_SETTINGS, type RecordedBackupSettings } from "../cluster-settings.ts";
import { shellQuote } from "./shell-quote.ts";

export interface ResumeAdvice {
  /** The arguments of `kvorumctl config set`, unquoted. */
  readonly args: readonly string[];
  /** A clause that explains the arguments that are not the recorded ones. Empty if there are none. */
  readonly caveat: string;
}

/** A copy that archives to the original's location adds a second current timeline there. */
export const RESUME_CONDITION = "only if this cluster replaces the old one and is not a copy";

/** `config set` rejects both placeholders, so an unedited command cannot start an unencrypted backup. */
const FALLBACKS: RecordedBackupSettings = {
  "backup-to": "URL",
  "backup-recipients": "KEYS",
  "backup-retention": "0",
};

const CAVEATS: RecordedBackupSettings = {
  "backup-to": "replace URL with the location",
  "backup-recipients": "replace KEYS with the age public keys (or none, for no encryption)",
  "backup-retention": "the old retention and intervals are unknown, and 0 keeps every backup",
};

export function adviseResume(recorded: RecordedBackupSettings = {}): ResumeAdvice {
  const args = BACKUP_SETTINGS.flatMap((name) => {
    const value = recorded[name] ?? FALLBACKS[name];
    // An explicit "none" would override the recipients in the members' flags.
    const isUnencrypted = name === "backup-recipients" && value === "none";
    return value === undefined || isUnencrypted ? [] : [name, value];
  });
  const unknown = BACKUP_SETTINGS.filter((name) => recorded[name] === undefined);
  return { args, caveat: unknown.flatMap((name) => CAVEATS[name] ?? []).join("; ") };
}

/** Renders the command for a message of the server. `program` may include connection flags. */
export function formatResumeCommand({ args }: ResumeAdvice, program = "kvorumctl"): string {
  return `${program} config set ${args.map(shellQuote).join(" ")}`;
}

/** Returns the caveat as the continuation of a sentence. */
export function formatResumeCaveat({ caveat }: ResumeAdvice): string {
  return caveat === "" ? "" : `; ${caveat}`;
}

/** Returns the lines with which a restore ends. */
export function formatResumeLines(advice: ResumeAdvice, command: string): string[] {
  return [
    `Resume continuous backup ${RESUME_CONDITION}${formatResumeCaveat(advice)}:`,
    `  ${command}`,
  ];
}
