/** Classifies each RPC for counting and for limits. */
import {
  Auth,
  Cluster,
  Election,
  Health,
  History,
  KV,
  Lease,
  type LeaderKey,
  Lock,
  Maintenance,
  type MethodDefinition,
  prefixRange,
  type RangeRequest,
  type TxnRequest,
  Watch,
} from "@kvorum/proto";
import { compareBytes } from "../lib/bytes.ts";
import type { RequestKind } from "./request-meter.ts";
import { detachRange, NO_RANGES, type RequestRange, txnRanges } from "./request-ranges.ts";

export interface Classifier<Request = unknown> {
  readonly kind: (request: Request) => RequestKind;
  readonly ranges: (request: Request) => readonly RequestRange[];
}

/** The key that `etcdctl endpoint health` reads. */
const HEALTH_KEY = Buffer.from("health");
const SLASH = Buffer.from("/");

function define<Request, Response>(
  method: MethodDefinition<Request, Response>,
  kind: RequestKind | Classifier<Request>["kind"],
  ranges: Classifier<Request>["ranges"] = () => NO_RANGES,
): readonly [path: string, classifier: Classifier] {
  const classifier = { kind: typeof kind === "string" ? () => kind : kind, ranges };
  return [method.path, classifier as Classifier];
}

const own = (request: RequestRange): RequestRange[] => [request];
const detached = (request: RequestRange): RequestRange[] => [detachRange(request)];
const waiters = ({ name }: { name: Uint8Array }): RequestRange[] =>
  detached(prefixRange(Buffer.concat([name, SLASH])));
const leaderKey = ({ leader }: { leader?: LeaderKey | undefined }): readonly RequestRange[] =>
  leader === undefined ? NO_RANGES : [{ key: leader.key }];

function rangeKind({ key, rangeEnd }: RangeRequest): RequestKind {
  const isHealthKey = key.length === HEALTH_KEY.length && compareBytes(key, HEALTH_KEY) === 0;
  return isHealthKey && rangeEnd.length === 0 ? "health" : "read";
}

function txnKind({ success, failure }: TxnRequest): RequestKind {
  const isRead = (ops: TxnRequest["success"]): boolean =>
    ops.every((op) => op.requestRange !== undefined);
  return isRead(success) && isRead(failure) ? "read" : "write";
}

const CLASSIFIERS: ReadonlyMap<string, Classifier> = new Map([
  define(KV.range, rangeKind, own),
  define(KV.rangeStream, "read", detached),
  define(KV.put, "write", own),
  define(KV.deleteRange, "write", own),
  define(KV.txn, txnKind, (request) => txnRanges(request)),
  define(
    Watch.watch,
    ({ createRequest }) => (createRequest === undefined ? "control" : "watch"),
    ({ createRequest }) => (createRequest === undefined ? NO_RANGES : detached(createRequest)),
  ),
  define(Lease.leaseGrant, "grant"),
  define(Lease.leaseKeepAlive, "renewal"),
  define(Lease.leaseRevoke, "write"),
  define(Lease.leaseTimeToLive, "read"),
  define(Lease.leaseLeases, "read"),
  define(Lock.lock, "write", waiters),
  define(Lock.unlock, "write", own),
  define(Election.campaign, "write", waiters),
  define(Election.proclaim, "write", leaderKey),
  define(Election.resign, "write", leaderKey),
  define(Election.leader, "read", waiters),
  define(Election.observe, "watch", waiters),
  define(History.changes, "read", detached),
  define(History.rangeAt, "read", detached),
  define(History.revisionAt, "read"),
  define(History.purge, "write", own),
  define(Maintenance.snapshot, "read"),
  define(Maintenance.hash, "read"),
  define(Maintenance.hashKV, "read"),
  define(Auth.authenticate, "login"),
  define(Health.check, "health"),
  define(Health.watch, "health"),
  define(Maintenance.status, "health"),
  define(Maintenance.alarm, "health"),
  define(Cluster.memberList, "health"),
]);

const ADMINISTRATIVE: Classifier = { kind: () => "admin", ranges: () => NO_RANGES };

export function getClassifier(path: string): Classifier {
  return CLASSIFIERS.get(path) ?? ADMINISTRATIVE;
}
