/** Separates the output of `kvorum --dry-run` into the report for the operator and the summary for decisions. */
import { type DryRunCheck, type DryRunSummary, parseDryRunSummary } from "@kvorum/proto";

export function readDryRun(
  output: readonly string[],
): DryRunSummary & { readonly lines: string[] } {
  const summaries = output.map(parseDryRunSummary);
  const lines = output.filter((_, i) => summaries[i] === undefined);
  return { ...(summaries.findLast(Boolean) ?? summarizeOldReport(lines)), lines };
}

const OLD_CONTENTS: Readonly<Record<string, DryRunSummary["contents"]>> = {
  "etcd's data": "etcd",
  "Kvorum's data": "kvorum",
  "an unfinished conversion": "converting",
};

/** Reads the sentences of releases 0.5.0 and 0.6.0, which print no summary. */
function summarizeOldReport(lines: readonly string[]): DryRunSummary {
  const text = lines.join("\n");
  const [, dataDir, described = ""] = /^Directory: (.*) \(([^,)]+)/m.exec(text) ?? [];
  const [, memberId, clusterId] = /^Plan: .* as member (\w+) of cluster (\w+)$/m.exec(text) ?? [];
  const isReverting = /^Plan: none: .*--revert-to-etcd/m.test(text);
  return {
    dataDir,
    contents: OLD_CONTENTS[described] ?? (isReverting ? "converting" : undefined),
    identity: memberId && clusterId ? { memberId, clusterId } : undefined,
    checks: lines.flatMap(readOldCheck),
    etcdVersion: /^Plan:.*etcd (3\.\d+)/m.exec(text)?.[1],
  };
}

function readOldCheck(line: string): DryRunCheck | [] {
  const [, mark, subject, text = ""] = /^(ok|warning|FAILED) +(\w+) +(.*)/.exec(line) ?? [];
  if (subject === undefined) return [];
  const peerUrl = subject === "peers" ? /https?:\/\/[^\s,)]+:\d+/.exec(text)?.[0] : undefined;
  const heldUrl = subject === "listeners" ? /^(\S+) is held/.exec(text)?.[1] : undefined;
  return {
    subject,
    result: mark === "ok" || mark === "warning" ? mark : "failed",
    ...(peerUrl && { peerUrls: [peerUrl] }),
    ...(heldUrl && { heldUrl }),
    ...(subject === "disk" && text.includes(" going back ") && { lacksSpaceToRevert: true }),
  };
}
