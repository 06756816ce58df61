/** `/debug/vars`: the state of the process and its Raft node as one JSON document, with etcd's field names. */
import { openFilesMax, type ProcessUsage } from "../env/process-usage.ts";
import type { HttpDocument } from "../http/client-http.ts";
import { hex } from "../raft/messages.ts";
import type { Status } from "../raft/status.ts";

export function debugVars(
  usage: ProcessUsage,
  raft: Status,
  settings: Readonly<Record<string, string>>,
): HttpDocument {
  const vars = {
    cmdline: redactPasswords(usage.commandLine),
    file_descriptor_limit: openFilesMax(),
    "kvorum.settings": settings,
    memstats: toMemStats(usage),
    "raft.status": raftStatus(raft),
  };
  const lines = Object.entries(vars).map(([name, value]) => `"${name}": ${JSON.stringify(value)}`);
  return { type: "application/json; charset=utf-8", body: `{\n${lines.join(",\n")}\n}\n` };
}

/** Redacts passwords, because anyone who can reach the port can read this. */
function redactPasswords(commandLine: readonly string[]): string[] {
  return commandLine.map((argument, index) => {
    if (SECRET_FLAG.test(commandLine[index - 1] ?? "")) return HIDDEN;
    const [flag = "", value] = argument.split("=", 2);
    return SECRET_FLAG.test(flag) && value !== undefined ? `${flag}=${HIDDEN}` : argument;
  });
}

/** Flags whose value is a password, or `user:password`. */
const SECRET_FLAG = /^--?(?:[\w-]*password|discovery-user)$/;
const HIDDEN = "<hidden>";

/** The subset of Go's memory statistics that has a Node.js equivalent. */
function toMemStats(usage: ProcessUsage) {
  return {
    Alloc: usage.heapUsedBytes + usage.externalBytes,
    Sys: usage.residentBytes,
    HeapAlloc: usage.heapUsedBytes,
    HeapSys: usage.heapTotalBytes,
  };
}

function raftStatus({ progress, ...raft }: Status) {
  return {
    id: hex(raft.id),
    term: raft.term,
    vote: hex(raft.vote),
    commit: raft.commit,
    lead: hex(raft.lead),
    raftState: raft.raftState,
    applied: raft.applied,
    progress: Object.fromEntries(
      [...progress].map(([id, { match, next, state }]) => [hex(id), { match, next, state }]),
    ),
    leadtransferee: hex(raft.leadTransferee),
  };
}
