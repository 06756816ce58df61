/** Traffic control: counts each client's load, and enforces limits and blocks before a request reaches the member. */
import type { Feature, RunningFeature } from "../../member/feature.ts";
import { gauge } from "../../base/metrics/metric-family.ts";
import { NONE } from "../../consensus/raft/messages.ts";
import { isMember } from "../../store/auth/caller.ts";
import type { RaftRequest } from "../../store/state/raft-request.ts";
import { listFullConnections } from "./clients.ts";
import { Metering } from "./metering.ts";
import { trafficMethods } from "./methods.ts";
import { NO_RANGES, type RequestRange, txnRanges } from "./request-ranges.ts";
import type { TrafficControl } from "./traffic-control.ts";
import { TrafficService } from "./traffic-service.ts";
import type { ExtensionPoint } from "../../member/extension-point.ts";
import { clientName, type UsageWindow } from "./usage-window.ts";

/** The details travel in a response header, whose size clients limit. */
const FULL_CONNECTIONS_MAX = 5;

export interface TrafficDeps {
  /** Returns the total time for which the event loop has been busy. */
  readonly readBusyMs?: () => number;
}

export interface RunningTraffic extends RunningFeature {
  readonly control: TrafficControl;
}

function findRanges({ kind, message }: RaftRequest): readonly RequestRange[] | undefined {
  if (kind === "put" || kind === "deleteRange") return [message];
  if (kind === "txn") return txnRanges(message);
  return kind === "leaseGrant" || kind === "leaseRevoke" ? NO_RANGES : undefined;
}

/** Counts the writes of etcd's clients from the log, because etcd does not report them. */
function countEtcdWrite(usage: UsageWindow, request: RaftRequest, bytes: number): void {
  const { kind, caller, timeMs = 0 } = request;
  const ranges = findRanges(request);
  // An entry without a time is an old one. One with a client has been counted by the Kvorum member that proposed it.
  if (ranges === undefined || timeMs === 0 || caller.client !== undefined || isMember(caller)) {
    return;
  }
  const row = usage.client(clientName(caller.user, ""));
  row.requests++;
  row.bytes += bytes;
  if (kind === "leaseGrant") row.leases++;
  usage.addToKeys(ranges, 1, bytes, 0);
}

export function trafficFeature(
  { readBusyMs }: TrafficDeps,
  etcdEntries: ExtensionPoint<{ onEtcdEntry(request: RaftRequest, bytes: number): void }>,
): Feature<RunningTraffic> {
  return {
    attach(host) {
      const service = new TrafficService({
        ...host,
        ...host.deps.env,
        readBusyMs,
        resolveCaller: (credentials) => host.auth.resolveCaller(credentials),
        hasLeader: () => host.core.driver.leader !== NONE,
      });
      const { control } = service;
      host.passwordTimer.provide({ time: (check) => control.timePassword(check) });
      etcdEntries.provide({
        // Several voters would each count the same writes.
        onEtcdEntry: (request, bytes) => {
          if (host.rules.isShadow()) countEtcdWrite(control.usage, request, bytes);
        },
      });
      return {
        control,
        tick: (nowMs) => control.tick(nowMs),
        api(member) {
          const metering = new Metering(member, control);
          return {
            methods: trafficMethods(member, service),
            interceptor: metering.interceptor,
            wrap: (method) => metering.wrap(method),
          };
        },
        metrics: () => [
          ...control.throttle.metrics(),
          gauge(
            "kvorum_connections_at_stream_limit",
            "Client connections that cannot open another stream.",
            listFullConnections(control).length,
          ),
        ],
        details() {
          const fullConnections = listFullConnections(control).slice(0, FULL_CONNECTIONS_MAX);
          return fullConnections.length === 0 ? {} : { fullConnections };
        },
      };
    },
  };
}
