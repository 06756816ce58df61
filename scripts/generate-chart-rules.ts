/** Copies the alerting rules into the Helm chart, which can read only its own files. A test fails if they differ. */
import { copyFileSync } from "node:fs";
import { join } from "node:path";

const deploy = join(import.meta.dirname, "../deploy");
copyFileSync(
  join(deploy, "prometheus-rules.yml"),
  join(deploy, "helm/kvorum/files/prometheus-rules.yml"),
);
