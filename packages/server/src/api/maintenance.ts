import {
  DETAILS_REQUEST,
  DETAILS_RESPONSE,
  type MemberDetails,
  DefragmentResponse,
  DowngradeRequest_DowngradeAction,
  type DowngradeRequest,
  DowngradeResponse,
  EtcdError,
  EtcdErrors,
  Maintenance,
  MoveLeaderResponse,
} from "@kvorum/proto";
import type { Log } from "../env/env.ts";
import { CLUSTER_VERSION } from "../lib/version.ts";
import type { MemberPort } from "../member/ports.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { RpcError, StatusCode } from "../rpc/status.ts";
import { Headers } from "./header.ts";
import { admitScan } from "./admission.ts";
import { serverStreamFor, unaryFor } from "./caller-scope.ts";
import { sendSnapshot } from "./snapshot.ts";
import { checkDowngrade } from "./validate.ts";

interface MaintenanceOptions {
  readonly log: Log;
  readonly about: () => MemberDetails;
}

export function maintenanceMethods(
  member: MemberPort,
  { log, about }: MaintenanceOptions,
): MethodRegistration[] {
  const headers = new Headers(member);
  const { complete } = headers;
  return [
    unaryFor(member, Maintenance.alarm, (scoped, request) => scoped.alarm(request), complete),
    unaryFor(
      member,
      Maintenance.status,
      (scoped, _request, call) => {
        if (call.get(DETAILS_REQUEST) === "true") {
          call.setHeader(DETAILS_RESPONSE, Buffer.from(JSON.stringify(about())));
        }
        return scoped.status();
      },
      complete,
    ),
    unaryFor(member, Maintenance.defragment, (scoped) => defragment(scoped, log)),
    unaryFor(
      member,
      Maintenance.hash,
      (scoped, _request, call) => admitScan(call).then(() => scoped.hash()),
      complete,
    ),
    unaryFor(
      member,
      Maintenance.hashKV,
      (scoped, request, call) => admitScan(call).then(() => scoped.hashKV(request)),
      complete,
    ),
    serverStreamFor(member, Maintenance.snapshot, (scoped, _request, stream) =>
      sendSnapshot(scoped, log, stream),
    ),
    unaryFor(member, Maintenance.moveLeader, async (scoped, { targetID }) => {
      if (scoped.leaderId !== scoped.id) throw EtcdError.from(EtcdErrors.notLeader);
      await scoped.moveLeader(targetID);
      return MoveLeaderResponse.create();
    }),
    unaryFor(member, Maintenance.downgrade, downgrade, complete),
  ];
}

async function defragment(member: MemberPort, log: Log): Promise<DefragmentResponse> {
  log.info("starting defragment");
  await member.defragment();
  log.info("finished defragment");
  return DefragmentResponse.create();
}

/**
 * In etcd, Downgrade prepares the cluster for an older minor release. All Kvorum releases implement the same
 * etcd version, so only CANCEL can succeed.
 */
function downgrade(member: MemberPort, request: DowngradeRequest): DowngradeResponse {
  member.checkRoot();
  checkDowngrade(request, CLUSTER_VERSION);
  if (request.action === DowngradeRequest_DowngradeAction.CANCEL) {
    const version = CLUSTER_VERSION.split(".").slice(0, 2).join(".");
    return DowngradeResponse.create({ version });
  }
  throw new RpcError(
    StatusCode.Unimplemented,
    "kvorum needs no downgrade: restart each member with the previous release",
  );
}
