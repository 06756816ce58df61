import {
  CLUSTER_ID_METADATA,
  EtcdError,
  GrpcCode,
  Health,
  HealthCheckResponse,
  HealthCheckResponse_ServingStatus as ServingStatus,
  MEMBER_ID_METADATA,
  PROBE_SERVICE,
} from "@kvorum/proto";
import type { Clock } from "../base/env/env.ts";
import { sleep } from "../base/env/sleep.ts";
import type { MemberInterface } from "../member/interfaces.ts";
import {
  type MethodRegistration,
  openEnded,
  serverStream,
  unary,
} from "../transport/rpc/service.ts";

/** The service name that denotes overall server health. */
const OVERALL_HEALTH = "";
const WATCH_INTERVAL_MS = 1_000;

/**
 * The standard gRPC health service, which reports the member's own faults. As in etcd, a member without a leader or
 * without space is serving, unless others can serve instead: clients must still reach it for serializable reads, and to delete.
 */
export function healthMethods(member: MemberInterface, clock: Clock): MethodRegistration[] {
  const check = async (): Promise<HealthCheckResponse> => {
    const faults = await member.checkHealth();
    const isServing =
      !member.isRedirecting &&
      faults.every(({ kind }) => ["noLeader", "replicationStalled", "diskFull"].includes(kind));
    const status = isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    return HealthCheckResponse.create({ status });
  };
  return [
    unary(Health.check, ({ service }, call) => {
      if (service === PROBE_SERVICE) {
        call.setHeader(CLUSTER_ID_METADATA, member.headerFields().clusterId.toString(16));
        call.setHeader(MEMBER_ID_METADATA, member.headerFields().memberId.toString(16));
        return HealthCheckResponse.create({ status: ServingStatus.SERVING });
      }
      if (service !== OVERALL_HEALTH) throw new EtcdError(GrpcCode.NotFound, "unknown service");
      return check();
    }),
    openEnded(
      serverStream(Health.watch, async ({ service }, call, sink) => {
        if (service !== OVERALL_HEALTH) {
          sink.write(HealthCheckResponse.create({ status: ServingStatus.SERVICE_UNKNOWN }));
          return;
        }
        for (
          let sent: number | undefined;
          !call.isCanceled;
          await sleep(clock, WATCH_INTERVAL_MS)
        ) {
          const response = await check();
          if (response.status === sent || !sink.isWritable) continue;
          sink.write(response);
          sent = response.status;
        }
      }),
    ),
  ];
}
