/** Tells from a run's evidence which rows of docs/reference/safeguards.md it has reached. */
import type { RejectionReason } from "../../packages/server/src/transport/rpc/rejections.ts";
import type { CallKind, Evidence } from "./evidence.ts";

export interface Probe {
  /** The messages and names on which the probe depends. Each must occur in the product's source. */
  readonly texts: readonly string[];
  readonly matches: (evidence: Evidence) => boolean;
}

const log = (text: string): Probe => ({ texts: [text], matches: (seen) => seen.hasLog(text) });

const error = (text: string, call?: CallKind): Probe => ({
  texts: [text],
  matches: (seen) => seen.hasError(text, call),
});

const metric = (name: string, labelValue?: string): Probe => ({
  texts: labelValue === undefined ? [name] : [name, labelValue],
  matches: (seen) => seen.hasMetric(name, labelValue),
});

/** A safeguard without a message or metric of its own counts only if a test has seen the named code act. */
const observed = (name: string): Probe => ({
  texts: [name],
  matches: (seen) => seen.hasObservation(name),
});

const any = (...probes: Probe[]): Probe => ({
  texts: probes.flatMap(({ texts }) => texts),
  matches: (seen) => probes.some(({ matches }) => matches(seen)),
});

const all = (...probes: Probe[]): Probe => ({
  texts: probes.flatMap(({ texts }) => texts),
  matches: (seen) => probes.every(({ matches }) => matches(seen)),
});

const not = ({ texts, matches }: Probe): Probe => ({ texts, matches: (seen) => !matches(seen) });

const rejection = (...reasons: RejectionReason[]): Probe =>
  any(...reasons.map((reason) => metric("kvorum_overload_rejections_total", reason)));

const throttled = (...outcomes: string[]): Probe =>
  any(...outcomes.map((outcome) => metric("kvorum_throttled_requests_total", outcome)));

/** Limits and blocks return the same error as a full queue, so it proves nothing in a run that has them. */
const queueFull = (call: CallKind): Probe =>
  all(error("etcdserver: too many requests", call), not(throttled("rejected", "blocked")));

const COMPACTED = "required revision has been compacted";
const EARLY_COMPACTION = log("compacted early, because the");
const STALLED_LINK = log("one of the streams to or from a peer delivers nothing");

/** A key is a part of its row's trigger, without the targets of links, that occurs in no other trigger. */
export const PROBES: Readonly<Record<string, Probe>> = {
  // Leadership
  "The member has no leader": error("etcdserver: no leader"),
  "It has had none for three election timeouts": all(
    error("etcdserver: no leader", "watch"),
    metric("kvorum_member_faults"),
  ),
  "It lags, misses three heartbeats": error("kvorum: use another member"),
  "A link carries heartbeats but no entries": STALLED_LINK,
  "The member cannot keep up": log("sending clients to other members"),
  "The quorum needs such a link": any(
    error("log entries do not reach a quorum"),
    error("the link to the leader does not carry log entries"),
    all(STALLED_LINK, metric("kvorum_member_faults")),
  ),
  "The leader stops": metric("kvorum_leader_handovers_total"),
  "A request is not completed within the request timeout": error("etcdserver: request timed out"),
  "A write ID is older than the kept results": any(
    error("the write ID has expired"),
    metric("kvorum_write_attempts_declined_total", "expired"),
  ),
  "The member stops or is removed": any(
    log("closing etcd server"),
    log("this member was removed from the cluster"),
  ),

  // Connections
  "A port has used its file descriptors": rejection(
    "client_connections",
    "peer_connections",
    "metrics_connections",
  ),
  "Connections fill the clients' memory": rejection("connection_memory"),
  "Too many handshakes are unfinished": rejection("handshakes"),
  "The operating system cannot accept a connection": rejection("accept"),
  "A client pings too often": rejection("connection_limits"),
  "A client misses a keepalive": observed("Keepalive"),

  // Calls and streams
  "A connection reaches its stream limit": rejection("stream_limit", "streams"),
  "A client cancels many calls": rejection("cancellations"),
  "Watchers or streams fill the clients' memory": any(
    rejection("stream_memory"),
    metric("kvorum_memory_rejections_total", "watch"),
    metric("kvorum_memory_rejecting", "watch"),
  ),
  "Requests fill three quarters of the transport's memory": rejection("request_memory"),
  "The memory of an unread response is needed": rejection("unread_response"),
  "Large reads fill their budget": any(rejection("read_queue"), metric("kvorum_reads_queued")),
  "A response does not fit the memory": rejection("read_too_large"),
  "half-sent large revision": all(
    error("INTERNAL_ERROR", "watch"),
    not(rejection("unread_response")),
  ),
  "One revision's events exceed 2 GiB": metric("kvorum_watchers_oversized_total"),
  "v2 watches buffer more than": error("do not fit in the member's memory"),
  "A client does not read a `du` scan": error("the client has stopped reading the scan"),

  // Overload
  "The proposal queue is full": all(queueFull("write"), not(EARLY_COMPACTION)),
  "The queue of logins": queueFull("login"),
  "Compactions have a backlog": observed("isApplyThrottled"),
  "A rate limit is exceeded": throttled("delayed", "rejected"),
  "A client is blocked": throttled("blocked"),
  "A deletion exceeds a protection": error("kvorum: the protected prefix"),

  // Memory and disk
  "The data fills a voter's memory budget": log("rejecting puts and lease grants"),
  "The data outgrows a learner or read replica": log("this non-voting member has stopped serving"),
  "A deletion, rewrite or live restore would not fit": any(
    error("keys in one revision; delete ranges of up to"),
    error("bytes of values in one revision; split the transaction"),
  ),
  "A write exceeds the quota while early compaction can make room": any(
    all(queueFull("write"), EARLY_COMPACTION),
    observed("QuotaQueue"),
  ),
  "The quota is reached": log("raising the NOSPACE alarm"),
  "One member's disk is full": any(
    log("the disk is full; writes are waiting for free space"),
    metric("kvorum_disk_short"),
  ),
  "archive would take the space of a member": error("keep fewer snapshots"),
  "A slow snapshot download keeps garbage": log("aborting a slow backup"),
  "The disk stalls or fails its test": any(
    log("disk stall"),
    error("disk stall"),
    error("committed log entries are not being applied"),
  ),

  // Integrity
  "A record fails its checksum": log("a stored record is corrupt"),
  "A data file is deleted": any(
    log("data files were deleted or truncated"),
    log("the storage engine has found corruption"),
  ),
  "The optional corruption check finds different hashes": any(
    log("found data inconsistency with peers"),
    error("etcdserver: corrupt cluster"),
  ),
  "The member's history differs": log("this member's history differs from the cluster's"),
  "The cluster was rescued without it": log("by a rescue; it is fenced"),
  "A disk write fails other than for space": log("member failed and must stop"),

  // Membership
  "The member is a learner, and not a read replica": error("rpc not supported for learner"),
  "A membership change would endanger the quorum": any(
    error("etcdserver: unhealthy cluster"),
    error("re-configuration failed due to not enough started members"),
  ),
  "A follower needs more log than the leader keeps": any(
    log("released the log that a lagging member needs"),
    log("applied snapshot"),
  ),
  "A joining learner makes no progress": any(
    log("removed an invited member that did not catch up in time"),
    log("removed a learner that has abandoned its join"),
  ),
  "starts empty, or after its removal": log("removed a member that is being replaced"),
  "The member learns that it was removed": log("this member was removed from the cluster"),

  // Expiry and retention
  "A lease is not renewed within its TTL": metric("etcd_debugging_server_lease_expired_total"),
  "A token, an invitation or a certificate expires": any(
    error("etcdserver: invalid auth token"),
    error("the invitation expired"),
    log("a certificate has expired"),
  ),
  "Automatic or early compaction runs": all(
    any(log("completed auto compaction"), EARLY_COMPACTION),
    error(COMPACTED),
  ),
  "The history exceeds its age or size": any(
    log("a compaction exceeds history-max-bytes"),
    log("dropped history early"),
  ),
  "Backups exceed their retention": observed("executePruning"),
  "A live restore is idle": log("aborting an abandoned live restore"),
  "The audit log or the trace exporter cannot keep up": any(
    metric("kvorum_audit_dropped_records_total"),
    log("failed to export traces; dropping them"),
  ),
};

/** Returns the keys of the probes that match. Some probes combine facts, so the evidence must be that of one run. */
export function findReached(evidence: Evidence): string[] {
  return Object.keys(PROBES).filter((row) => PROBES[row]!.matches(evidence));
}

/** Returns the lines of a report, given the results of `findReached` for any number of runs. */
export function formatReached(rows: Iterable<string>): string[] {
  const reached = new Set(rows);
  const total = Object.keys(PROBES).length;
  const missed = Object.keys(PROBES).filter((row) => !reached.has(row));
  const count = total - missed.length;
  return [
    `reached ${count} of ${total} safeguards (${Math.round((100 * count) / total)}%)`,
    ...missed.map((row) => `    never reached: ${row}`),
  ];
}
