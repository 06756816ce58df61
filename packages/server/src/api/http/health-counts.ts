/** Health check results, counted only for metrics. */
import { counter, type MetricFamily, gauge, labels } from "../../base/metrics/metric-family.ts";

interface CheckCounts {
  /** `livez` or `readyz`. */
  readonly type: string;
  readonly name: string;
  succeeded: number;
  failed: number;
  isLastOk: boolean;
}

export class HealthCounts {
  #healthy = 0;
  #unhealthy = 0;
  /** Keyed by path. The map is bounded because only known checks are counted. */
  readonly #checks = new Map<string, CheckCounts>();

  recordHealth(isHealthy: boolean): void {
    if (isHealthy) this.#healthy += 1;
    else this.#unhealthy += 1;
  }

  recordCheck(type: string, name: string, isOk: boolean): void {
    const path = `${type}/${name}`;
    const counts = this.#checks.getOrInsert(path, {
      type,
      name,
      succeeded: 0,
      failed: 0,
      isLastOk: isOk,
    });
    counts.isLastOk = isOk;
    if (isOk) counts.succeeded += 1;
    else counts.failed += 1;
  }

  metrics(): MetricFamily[] {
    const checks = [...this.#checks.values()];
    return [
      counter(
        "etcd_server_health_success",
        "The total number of successful /health checks.",
        this.#healthy,
      ),
      counter(
        "etcd_server_health_failures",
        "The total number of failed /health checks.",
        this.#unhealthy,
      ),
      gauge(
        "etcd_server_healthcheck",
        "The result of the last run of each /livez and /readyz check: 1 for success, 0 for failure.",
        checks.map(({ type, name, isLastOk }) => [labels({ type, name }), Number(isLastOk)]),
      ),
      counter(
        "etcd_server_healthchecks_total",
        "The total number of /livez and /readyz checks, by result.",
        checks.flatMap(({ type, name, succeeded, failed }) => [
          [labels({ type, name, status: "success" }), succeeded],
          [labels({ type, name, status: "error" }), failed],
        ]),
      ),
    ];
  }
}
