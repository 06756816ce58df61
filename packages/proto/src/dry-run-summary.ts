/** The result of `kvorum --dry-run` for programs, which must not depend on the wording of its report. */

/** If this variable is 1, the report ends with a line of JSON. */
export const DRY_RUN_JSON_VARIABLE = "KVORUM_DRY_RUN_JSON";

/** The findings of one check that a program may act on. */
export interface DryRunFacts {
  /** The URLs of the peer that was checked. */
  readonly peerUrls?: readonly string[];
  /** A listener's URL that is in use while the member runs. */
  readonly heldUrl?: string;
  readonly lacksSpaceToRevert?: true;
}

export interface DryRunCheck extends DryRunFacts {
  readonly subject: string;
  readonly result: "ok" | "warning" | "failed";
}

/** With `--revert-to-etcd`, only `etcdVersion` is set. */
export interface DryRunSummary {
  readonly dataDir?: string | undefined;
  /** "converting" stands for an unfinished conversion in either direction. */
  readonly contents?: "empty" | "kvorum" | "etcd" | "converting" | "unusable" | undefined;
  /** Both IDs are hexadecimal. */
  readonly identity?: { readonly memberId: string; readonly clusterId: string } | undefined;
  readonly checks?: readonly DryRunCheck[];
  /** The release of etcd that can open the directory afterward, such as "3.6". */
  readonly etcdVersion?: string | undefined;
}

export const formatDryRunSummary = (dryRun: DryRunSummary): string => JSON.stringify({ dryRun });

/** Returns undefined for any other line. */
export function parseDryRunSummary(line: string): DryRunSummary | undefined {
  if (!line.startsWith('{"dryRun":')) return undefined;
  return (JSON.parse(line) as { dryRun: DryRunSummary }).dryRun;
}
