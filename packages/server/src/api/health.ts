import {
  EtcdError,
  GrpcCode,
  Health,
  HealthCheckResponse,
  HealthCheckResponse_ServingStatus,
} from "@kvorum/proto";
import { type MethodRegistration, serverStream, unary } from "../rpc/service.ts";

/** The service name that denotes overall server health. */
const OVERALL_HEALTH = "";

/** The standard gRPC health service. The server is reported healthy whenever it can respond. */
export function healthMethods(): MethodRegistration[] {
  return [
    unary(Health.check, ({ service }) => {
      if (service !== OVERALL_HEALTH) throw new EtcdError(GrpcCode.NotFound, "unknown service");
      return HealthCheckResponse.create({ status: HealthCheckResponse_ServingStatus.SERVING });
    }),
    serverStream(Health.watch, ({ service }, _call, sink) => {
      const { SERVING, SERVICE_UNKNOWN } = HealthCheckResponse_ServingStatus;
      const status = service === OVERALL_HEALTH ? SERVING : SERVICE_UNKNOWN;
      sink.write(HealthCheckResponse.create({ status }));
    }),
  ];
}
