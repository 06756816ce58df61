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
import type { MemberInterface } from "../member/interfaces.ts";
import type { MethodRegistration } from "../rpc/service.ts";
import { RpcError, StatusCode } from "../rpc/status.ts";
import { ResponseHeaders } from "./response-headers.ts";
import { admitScan } from "./admission.ts";
import { scopedServerStream, scopedUnary } from "./caller-scope.ts";
import { sendSnapshot } from "./snapshot.ts";
import { checkDowngrade } from "./validate.ts";

interface MaintenanceOptions {
  readonly log: Log;
  readonly getDetails: () => MemberDetails;
}

export function maintenanceMethods(
  member: MemberInterface,
  { log, getDetails }: MaintenanceOptions,
): MethodRegistration[] {
  const headers = new ResponseHeaders(member);
  const { complete } = headers;
  return [
    scopedUnary(member, Maintenance.alarm, (scoped, request) => scoped.alarm(request), complete),
    scopedUnary(
      member,
      Maintenance.status,
      (scoped, _request, call) => {
        if (call.get(DETAILS_REQUEST) === "true") {
          call.setHeader(DETAILS_RESPONSE, Buffer.from(JSON.stringify(getDetails())));
        }
        return scoped.status();
      },
      complete,
    ),
    scopedUnary(member, Maintenance.defragment, (scoped) => defragment(scoped, log)),
    scopedUnary(
      member,
      Maintenance.hash,
      (scoped, _request, call) => admitScan(call).then(() => scoped.hash()),
      complete,
    ),
    scopedUnary(
      member,
      Maintenance.hashKV,
      (scoped, request, call) => admitScan(call).then(() => scoped.hashKV(request)),
      complete,
    ),
    scopedServerStream(member, Maintenance.snapshot, (scoped, _request, stream) =>
      sendSnapshot(scoped, log, stream),
    ),
    scopedUnary(member, Maintenance.moveLeader, async (scoped, { targetID }) => {
      if (scoped.leaderId !== scoped.id) throw EtcdError.from(EtcdErrors.notLeader);
      await scoped.moveLeader(targetID);
      return MoveLeaderResponse.create();
    }),
    scopedUnary(member, Maintenance.downgrade, downgrade, complete),
  ];
}

async function defragment(member: MemberInterface, log: Log): Promise<DefragmentResponse> {
  log.info("starting defragment");
  await member.defragment();
  log.info("finished defragment");
  return DefragmentResponse.create();
}

/**
 * In etcd, Downgrade prepares the cluster for an older minor release. All Kvorum releases implement the same
 * etcd version, so only CANCEL can succeed.
 */
function downgrade(member: MemberInterface, request: DowngradeRequest): DowngradeResponse {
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
