import { type FeatureGates, stageOf } from "../config/feature-gates.ts";
import { type Family, gauge, labels } from "../metrics/family.ts";

/** Reports the feature gates that this member was started with. */
export function featureMetrics(gates: FeatureGates): Family {
  return gauge(
    "etcd_server_feature_enabled",
    "Whether a feature gate is enabled: 1 if it is, 0 otherwise.",
    [...gates].map(([name, isOn]) => [labels({ name, stage: stageOf(name) }), Number(isOn)]),
  );
}
