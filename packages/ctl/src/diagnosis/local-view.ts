/** Observes a member over HTTP. Its gRPC API needs a quorum to accept a password, and to open after a restart. */
import {
  DIAGNOSIS_PATH,
  EtcdErrors,
  type LocalReport,
  type Member,
  MemberListResponse,
  ResponseHeader,
  STARTUP_DISK_FULL,
  StatusResponse,
  type WaitingReport,
} from "@kvorum/proto";
import type { Login } from "../connection/token-source.ts";
import type { Page } from "./member-http.ts";
import { Metrics } from "./metrics.ts";
import { type Observation, type RelayedReport, UNKNOWN_LEADER } from "./observations.ts";

export interface LocalView extends RelayedReport {
  readonly members: Observation<readonly Member[]>;
}

/** Resolves to the response, whatever its status code. */
export type PageRequester = (path: string, authorization?: string) => Promise<Observation<Page>>;

export function toAuthorization(login: Login): string {
  if ("token" in login) return `Bearer ${login.token}`;
  const pair = `${encodeURIComponent(login.name)}:${login.password}`;
  return `Basic ${Buffer.from(pair).toString("base64")}`;
}

/** `member` is the hexadecimal ID of a peer whose report is to be relayed. */
export type ReportQuery = { readonly shouldRead: boolean } | { readonly member: string };

function formatQuery(query: ReportQuery): string {
  if ("member" in query) return `?member=${query.member}`;
  return query.shouldRead ? "" : "?read=false";
}

export async function readLocalReport(
  request: PageRequester,
  login: Login | undefined,
  query: ReportQuery,
): Promise<Observation<LocalView>> {
  const path = DIAGNOSIS_PATH + formatQuery(query);
  const page = await request(path, login && toAuthorization(login));
  if ("missing" in page) return page;
  const { statusCode, text } = page.value;
  if (statusCode === 401 && text.includes(EtcdErrors.authFailed.message)) {
    const advice = "correct --user and its password";
    return { missing: EtcdErrors.authFailed.message, advice, kind: "wrongPassword" };
  }
  if (statusCode === 503 && text === STARTUP_DISK_FULL) {
    return { missing: "it cannot finish starting, because its disk is full", kind: "diskFull" };
  }
  try {
    if (statusCode === 503 && text.startsWith('{"waiting":')) {
      return { missing: (JSON.parse(text) as WaitingReport).waiting, kind: "waiting" };
    }
    const { status, memberList, details, isReady, readError } = JSON.parse(text) as LocalReport;
    const { members } = MemberListResponse.decode(Buffer.from(memberList, "base64"));
    const decoded = StatusResponse.decode(Buffer.from(status, "base64"));
    return {
      value: { status: decoded, about: details, members: { value: members }, isReady, readError },
    };
  } catch {
    return { missing: `${DIAGNOSIS_PATH} returned no report (HTTP ${statusCode})` };
  }
}

/** Approximates the report with `/metrics` and `/health`, which etcd and Kvorum serve without credentials. */
export async function readOpenEndpoints(request: PageRequester): Promise<LocalView | undefined> {
  const page = await request("/metrics");
  if ("missing" in page) return undefined;
  const metrics = new Metrics(page.value.text);
  const status = statusFromMetrics(metrics);
  if (status === undefined) return undefined;
  const version = label(metrics, "kvorum_server_version", "server_version");
  const clusterVersion = label(metrics, "kvorum_cluster_version", "cluster_version") ?? "";
  return {
    status,
    about: version === undefined ? undefined : { version, clusterVersion, certificates: [] },
    members: { missing: "only its metrics could be read" },
    isReady: true,
    readError: status.leader === 0n ? EtcdErrors.noLeader.message : await checkHealth(request),
  };
}

function label(metrics: Metrics, name: string, key: string): string | undefined {
  return metrics.samples(name).find(({ value }) => value === 1)?.labels[key];
}

function statusFromMetrics(metrics: Metrics): StatusResponse | undefined {
  const id = label(metrics, "etcd_server_id", "server_id") ?? "";
  if (!/^[\da-f]+$/.test(id)) return undefined;
  const read = (name: string): number => metrics.value(`etcd_${name}`) ?? 0;
  const memberId = BigInt(`0x${id}`);
  const otherLeader = read("server_has_leader") === 1 ? UNKNOWN_LEADER : 0n;
  return StatusResponse.create({
    header: ResponseHeader.create({ memberId, revision: read("debugging_mvcc_current_revision") }),
    version: label(metrics, "etcd_server_version", "server_version") ?? "",
    leader: read("server_is_leader") === 1 ? memberId : otherLeader,
    isLearner: read("server_is_learner") === 1,
    isReadReplica: metrics.value("kvorum_server_is_read_replica") === 1,
    raftIndex: read("server_proposals_committed_total"),
    raftAppliedIndex: read("server_proposals_applied_total"),
    dbSize: read("mvcc_db_total_size_in_bytes"),
    dbSizeInUse: read("mvcc_db_total_size_in_use_in_bytes"),
  });
}

/** Resolves to the reason why the member is unhealthy, or to undefined. */
async function checkHealth(request: PageRequester): Promise<string | undefined> {
  const page = await request("/health");
  if ("missing" in page) return "no response";
  const { statusCode, text } = page.value;
  if (statusCode === 200) return undefined;
  return /"reason":"([^"]+)"/.exec(text)?.[1] ?? `/health returned HTTP ${statusCode}`;
}
